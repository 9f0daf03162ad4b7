# shellcheck shell=bash
# The files of the first day: the board's sticks, and the root zone on n1. No server runs.
for member in anna ben cleo; do
  mkdir -p /media/$member
  dcann zone key --out /media/$member/board.pem
done
dcann country init --dir D --country fr --domain fr.example --operator "Registre national" --contact ops@fr.example --node n1 --manual-founding \
  --member anna=/media/anna/board.pem --member ben=/media/ben/board.pem --member cleo=/media/cleo/board.pem
for member in anna ben; do dcann zone sign --key /media/$member/board.pem D/proposal.json; done
dcann country pack --dir D
for member in anna ben cleo; do cp D/zone/1.root.json /media/$member/; done
tar -x --no-same-owner -C /root/.. -f D/n1.tar
