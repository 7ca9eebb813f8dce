"""Line charts over time, as inline SVG."""

import math
from collections.abc import Callable, Mapping, Sequence
from html import escape

WIDTH, HEIGHT, LEFT, TOP, BOTTOM = 1000, 170, 64, 8, 22
Scale = Callable[[float], float]  # maps a value to the range 0 to 1


def round_step(span: float, ticks: int) -> float:
    power = 10.0 ** math.floor(math.log10(span / ticks))
    return next(power * factor for factor in (1, 2, 5, 10) if power * factor * ticks >= span)


def linear_axis(highest: float) -> tuple[dict[float, str], Scale]:
    """The ticks and the scale of an axis that starts at 0."""
    highest = max(highest, 4)
    step = round_step(highest, 4)
    count = math.ceil(highest / step)
    return {step * i: f"{step * i:,.0f}" for i in range(count + 1)}, lambda value: value / (step * count)


def x_of(seconds: float, total_seconds: float) -> float:
    return LEFT + (WIDTH - LEFT - 16) * seconds / total_seconds


def plot(label: str, times: Sequence[float], total_seconds: float, ticks: dict[float, str], scale: Scale,
         lines: Mapping[str, Sequence[float | None]], background: str = "") -> str:
    """`lines` has the values of each colour, one for each time. None leaves a gap."""
    def y(value: float) -> float:
        return TOP + (HEIGHT - TOP - BOTTOM) * (1 - min(max(scale(value), 0), 1))

    parts = [background]
    for value, text in ticks.items():
        parts.append(f'<path d="M{LEFT} {y(value):.1f}H{WIDTH - 16}" stroke="#dde2e9"/>'
                     f'<text x="{LEFT - 6}" y="{y(value) + 4:.1f}" text-anchor="end">{text}</text>')
    step = round_step(total_seconds, 12)
    for number in range(int(total_seconds / step) + 1):
        parts.append(f'<text x="{x_of(number * step, total_seconds):.1f}" y="{HEIGHT - 5}" text-anchor="middle">'
                     f"{number * step:g} s</text>")
    for colour, values in lines.items():
        path, drawing = "", False
        for seconds, height in zip(times, values, strict=True):
            if height is not None:
                path += f"{'L' if drawing else 'M'}{x_of(seconds, total_seconds):.1f} {y(height):.1f}h0"
            drawing = height is not None
        parts.append(f'<path d="{path}" fill="none" stroke="{colour}" stroke-width="1.6" stroke-linecap="round"/>')
    return f'<svg viewBox="0 0 {WIDTH} {HEIGHT}" role=img aria-label="{escape(label)}">{"".join(parts)}</svg>'
