"""Draws panels of horizontal bars or of lines as SVG. The same input always gives the same bytes."""
import collections
from xml.sax.saxutils import escape

Bar = collections.namedtuple('Bar', 'name value low high text style')  # style: own, rival or outline
Curves = dict[str, list[tuple[float, float]]]
LINE_COLOURS = ('#2f81f7', '#d4760a', '#bf4b8a', '#2da44e', '#8c959f')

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
    return _picture(caption, [list(_panel(*panel)) for panel in panels], (max(len(bars) for _, bars in panels) + 2) * LINE)


def _line_panel(heading: str, curves: Curves, x_max: int) -> list[str]:
    left, bottom, width, height = 64, 210, 310, 180
    highest = max(y for points in curves.values() for _, y in points)
    unit = 10 ** (len(str(int(highest))) - 1)
    y_max = (highest // unit + 1) * unit
    lines = [f'<text class="heading" y="14">{escape(heading)}</text>',
             f'<path class="outline" d="M{left} {bottom - height}V{bottom}h{width}"/>']
    for share in 0, 0.5, 1:
        lines += [f'<text x="{left - 6}" y="{bottom - share * height + 4}" text-anchor="end">{share * y_max:,.0f}</text>'.replace(',', ' '),
                  f'<text x="{left + share * width}" y="{bottom + 18}" text-anchor="middle">{share * x_max:,.0f}</text>'.replace(',', ' ')]
    for index, ((name, points), colour) in enumerate(zip(curves.items(), LINE_COLOURS)):
        path = ' '.join(f'{left + x / x_max * width:.1f},{bottom - y / y_max * height:.1f}' for x, y in points)
        lines += [f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="2"/>',
                  f'<text x="{left + index * 80}" y="{bottom + 40}" style="fill: {colour}">{escape(name)}</text>']
    return lines


def draw_lines(caption: str, panels: dict[str, Curves], x_max: int) -> str:
    """`panels` are keyed by their heading. Both axes begin at zero."""
    return _picture(caption, [_line_panel(heading, curves, x_max) for heading, curves in panels.items()], 270)


def _picture(caption: str, panels: list[list[str]], panel_height: int) -> str:
    width, height = 2 * MARGIN + COLUMNS * PANEL_WIDTH, 2 * MARGIN + 12 + -(-len(panels) // COLUMNS) * panel_height
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" role="img">',
             f'<title>{escape(caption)}</title>', STYLE, f'<rect class="background" width="{width}" height="{height}" rx="6"/>']
    for index, panel in enumerate(panels):
        row, column = divmod(index, COLUMNS)
        lines += [f'<g transform="translate({MARGIN + column * PANEL_WIDTH} {MARGIN + row * panel_height})">',
                  *panel, '</g>']
    return '\n'.join([*lines, f'<text x="{MARGIN}" y="{height - MARGIN}">{escape(caption)}</text>', '</svg>', ''])
