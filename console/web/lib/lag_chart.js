// Charts of lag or throughput. The cluster stores no history, so they show this tab's own samples.

import { h } from "./dom.js";
import { timeOfDay } from "./format.js";

/** @import {Amount} from "./format.js" */
/** @import {View} from "./view.js" */
/** @typedef {{x: number, y: number | null}} Point */
/** @typedef {{update: () => void, destroy: () => void}} Chart */

export const LAG_POLL_MS = 2000;
const HISTORY_MS = 15 * 60e3;
const MIN_SPAN_MS = 30e3;
const MAX_HISTORIES = 20;
const CHART_JS = new URL("../vendor/chart.min.js", import.meta.url).href;

/** @type {Map<string, Point[]>} The least recently shown comes first. */
const histories = new Map();

/** @param {string} key */
function historyOf(key) {
  const points = histories.get(key) ?? [];
  histories.delete(key);
  histories.set(key, points);
  for (const old of [...histories.keys()].slice(0, -MAX_HISTORIES)) histories.delete(old);
  return points;
}

/**
 * @param {HTMLCanvasElement} canvas its CSS colors are those of the chart
 * @param {Point[]} points
 * @param {number} decimals
 */
function chartConfig(canvas, points, decimals) {
  const style = getComputedStyle(canvas);
  const ticks = { color: () => style.color, maxTicksLimit: 5 };
  const grid = { color: () => style.outlineColor, drawBorder: false };
  const line = {
    borderColor: () => style.caretColor,
    backgroundColor: () => style.textDecorationColor,
  };
  return {
    type: "line",
    data: {
      datasets: [
        { data: points, ...line, borderWidth: 2, pointRadius: 1, fill: true, spanGaps: 30e3 },
      ],
    },
    options: {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      plugins: {
        legend: { display: false },
        tooltip: {
          displayColors: false,
          callbacks: {
            title: (/** @type {{parsed: Point}[]} */ [item]) => timeOfDay(item.parsed.x),
          },
        },
      },
      scales: {
        x: {
          type: "linear",
          bounds: "data",
          afterDataLimits: (/** @type {{min: number, max: number}} */ axis) => {
            axis.max = points.at(-1)?.x ?? Date.now();
            axis.min = Math.min(points[0]?.x ?? Infinity, axis.max - MIN_SPAN_MS);
          },
          ticks: {
            ...ticks,
            maxRotation: 0,
            callback: (/** @type {number} */ ms) => timeOfDay(ms),
          },
          grid: { display: false },
        },
        y: { beginAtZero: true, suggestedMax: 1, ticks: { ...ticks, precision: decimals }, grid },
      },
    },
  };
}

/**
 * @param {View} view
 * @param {string} title
 * @param {number} decimals
 */
export function lagChart(view, title, decimals = 0) {
  const points = historyOf(JSON.stringify([...view.path.slice(0, 2), title]));
  const canvas = h("canvas", { role: "img", "aria-label": title });
  /** @type {Chart | undefined} */
  let chart;
  // Debian's build is no module: it sets a global.
  import(CHART_JS).then(() => {
    if (view.signal.aborted) return;
    const Chart = Reflect.get(globalThis, "Chart");
    chart = new Chart(canvas, chartConfig(canvas, points, decimals));
    view.signal.addEventListener("abort", () => chart?.destroy());
  });
  return {
    node: h(
      "figure",
      { class: "card" },
      h("figcaption", {}, title),
      h("div", { class: "chart" }, canvas),
    ),
    /** @param {Amount} value */
    add(value) {
      const now = Date.now();
      points.push({ x: now, y: value === null || value === undefined ? null : Number(value) });
      while (points[0].x < now - HISTORY_MS) points.shift();
      chart?.update();
    },
  };
}
