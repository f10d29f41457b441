"""The chart of the README: CPU time a request of each proxy, as a multiple of nginx's."""

from xml.sax.saxutils import escape

from peers import OTHERS
from report import ratio, ratios, title
from scenarios import BY_NAME

_PANEL_WIDTH, _LABEL_WIDTH, _BAR_WIDTH, _ROW_HEIGHT = 300, 70, 180, 17
_OURS, _THEIRS, _TEXT = "#1a7f64", "#9aa4af", "#24292f"


def svg(figures: dict, jar: str) -> str:
    """A panel for each scenario, three in a row, all on one scale. The best proxy is on top."""
    panels, peers = [], [peer for peer in figures["peers"] if peer in OTHERS or peer == jar]
    for name, windows in figures["scenarios"].items():
        bars = [(ratio(windows, peer), peer) for peer in peers if ratios(windows, peer)]
        panels.append((BY_NAME[name].title, sorted(bars)))
    most = max(cost for _, bars in panels for cost, _ in bars)
    panel_height = (len(peers) + 2) * _ROW_HEIGHT
    width, height = 3 * _PANEL_WIDTH, 36 + (len(panels) + 2) // 3 * panel_height
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" font-family="sans-serif" '
        f'font-size="12" fill="{_TEXT}">',
        f'<rect width="{width}" height="{height}" fill="white"/>',
        f'<text x="12" y="22" font-size="14">CPU time per request, {escape(title(peers[0]))} = 1. Shorter is better.</text>',
    ]
    for i, (heading, bars) in enumerate(panels):
        x, y = 12 + i % 3 * _PANEL_WIDTH, 50 + i // 3 * panel_height
        parts.append(f'<text x="{x}" y="{y}" font-weight="bold">{escape(heading)}</text>')
        for cost, peer in bars:
            y += _ROW_HEIGHT
            length, left = cost / most * _BAR_WIDTH, x + _LABEL_WIDTH
            color, label = (_OURS, "scrimp") if peer == jar else (_THEIRS, peer)
            parts.append(f'<text x="{left - 6}" y="{y}" text-anchor="end">{escape(title(label))}</text>')
            parts.append(f'<rect x="{left}" y="{y - 11}" width="{length:.1f}" height="13" fill="{color}"/>')
            parts.append(f'<text x="{left + length + 5:.1f}" y="{y}">{cost:.2f}</text>')
    return "\n".join([*parts, "</svg>"])
