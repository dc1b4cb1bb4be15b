"""Draws panels of horizontal bars as SVG. The same input always gives the same bytes."""
import collections
from xml.sax.saxutils import escape

Bar = collections.namedtuple('Bar', 'name value low high text style')  # style: own, rival or outline

COLUMNS, MARGIN, PANEL_WIDTH, NAME_WIDTH, BAR_WIDTH, LINE = 2, 16, 420, 104, 240, 22
# The picture has its own background, because a page's theme can differ from the colour scheme that the browser reports.
STYLE = """<style>
text { font: 13px sans-serif; fill: #1f2328 } .heading { font-weight: bold } .background { fill: #ffffff }
.own { fill: #2f81f7 } .rival { fill: #8c959f } .outline { fill: none; stroke: #8c959f } .range { stroke: #1f2328 }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 } .background { fill: #0d1117 } .range { stroke: #e6edf3 }
}
</style>"""


def _panel(heading, bars):
    yield f'<text class="heading" y="14">{escape(heading)}</text>'
    scale = BAR_WIDTH / (max((bar.high for bar in bars), default=0) or 1)
    for line, bar in enumerate(bars, 1):
        top, low, high = line * LINE + 2, NAME_WIDTH + bar.low * scale, NAME_WIDTH + bar.high * scale
        yield f'<text x="{NAME_WIDTH - 8}" y="{top + 12}" text-anchor="end">{escape(bar.name)}</text>'
        yield f'<rect class="{bar.style}" x="{NAME_WIDTH}" y="{top}" width="{bar.value * scale:.1f}" height="16"/>'
        yield f'<path class="range" d="M{low:.1f} {top + 4}v8m0 -4H{high:.1f}m0 -4v8" fill="none"/>'
        yield f'<text x="{high + 6:.1f}" y="{top + 12}">{escape(bar.text)}</text>'


def draw(caption, panels):
    """`panels` is a list of (heading, bars). Each panel's scale begins at zero."""
    panel_height = (max(len(bars) for _, bars in panels) + 2) * LINE
    width, height = 2 * MARGIN + COLUMNS * PANEL_WIDTH, 2 * MARGIN + 12 + -(-len(panels) // COLUMNS) * panel_height
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" role="img">',
             f'<title>{escape(caption)}</title>', STYLE, f'<rect class="background" width="{width}" height="{height}" rx="6"/>']
    for index, (heading, bars) in enumerate(panels):
        row, column = divmod(index, COLUMNS)
        lines += [f'<g transform="translate({MARGIN + column * PANEL_WIDTH} {MARGIN + row * panel_height})">',
                  *_panel(heading, bars), '</g>']
    return '\n'.join([*lines, f'<text x="{MARGIN}" y="{height - MARGIN}">{escape(caption)}</text>', '</svg>', ''])
