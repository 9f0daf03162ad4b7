# As stock.mjs.
use strict;
use warnings;
use Crypt::JWT qw(decode_jwt);
use HTTP::Tiny;

my ($library, $url, $token) = @ARGV;
die "unknown library $library" unless $library eq 'Crypt::JWT';

decode_jwt(token => $token, kid_keys => HTTP::Tiny->new->get($url)->{content});
