# Draws a table of tab-separated figures as SVG: one panel for each chosen column, against the powers of ten in the first.
# The variable panels lists the titles of these columns, separated by semicolons.
# Every vertical axis begins at zero, so a flat line means a cost that does not grow.

BEGIN { FS = "\t"; width = 300; height = 200; across = 3 }
NR == 1 {
  columns = split($0, title)
  for (c = 1; c <= columns; c++) column[title[c]] = c
  next
}
{
  rows++
  for (c = 1; c <= columns; c++) {
    value[rows, c] = $c
    if ($c > most[c]) most[c] = $c
  }
}

function panel(place, c,   r, x, y, points) {
  printf "<g transform=\"translate(%d %d)\">\n", place % across * width, int(place / across) * height
  printf "<text x=\"20\" y=\"26\" font-weight=\"bold\">%s</text>\n", title[c]
  print "<path d=\"M20 40V160H280\" fill=\"none\" stroke=\"#888\"/>"
  for (r = 1; r <= rows; r++) {
    x = 50 + (rows > 1 ? 200 * (r - 1) / (rows - 1) : 0)
    y = 160 - (most[c] ? 100 * value[r, c] / most[c] : 0)
    points = points sprintf(" %d,%d", x, y)
    printf "<circle cx=\"%d\" cy=\"%d\" r=\"3.5\" fill=\"#1a5fb4\"/>", x, y
    printf "<text x=\"%d\" y=\"%d\" text-anchor=\"middle\">%s</text>", x, y - 9, value[r, c]
    printf "<text x=\"%d\" y=\"180\" text-anchor=\"middle\">10<tspan dy=\"-5\" font-size=\"10\">%d</tspan></text>\n", x, length(value[r, 1]) - 1
  }
  printf "<polyline points=\"%s\" fill=\"none\" stroke=\"#1a5fb4\" stroke-width=\"2\"/>\n</g>\n", substr(points, 2)
}

END {
  count = split(panels, chosen, ";")
  printf "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" font-size=\"13\" fill=\"#222\">\n",
    across * width, int((count + across - 1) / across) * height
  print "<title>Costs of one node against the number of " title[1] "</title>"
  print "<rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>"
  for (i = 1; i <= count; i++) panel(i - 1, column[chosen[i]])
  print "</svg>"
}
