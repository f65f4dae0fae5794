// Draws the cells. The canvas has one pixel for each step, and the style sheet stretches it.

/** @import { Grid } from "./grid.js" */

/** The least traffic must differ from none. The legend in page.css begins with the same mixture. */
const HEAT_MIN = 0.12;

/** @param {Grid} grid */
export function rowPixels(grid) {
  return Math.max(18, Math.min(48, Math.floor(320 / grid.rows.length)));
}

/**
 * Unknown cells stay clear, and show the hatching behind the canvas.
 *
 * @param {HTMLCanvasElement} canvas
 * @param {Grid} grid
 */
export function paint(canvas, grid) {
  const height = rowPixels(grid);
  canvas.width = grid.isComplete.length;
  canvas.height = height * grid.rows.length;
  const context = canvas.getContext("2d");
  if (!context) return;
  const colour = (/** @type {string} */ name) => {
    canvas.style.color = `var(${name})`;
    return getComputedStyle(canvas).color;
  };
  const [idle, warm, hot] = [colour("--sunken"), colour("--warn-soft"), colour("--bad")];
  const [betweenRows, betweenStores] = [colour("--surface"), colour("--edge")];

  grid.rows.forEach((row, i) => {
    row.rates.forEach((rate, step) => {
      if (rate === undefined) return;
      context.fillStyle = rate ? warm : idle;
      context.fillRect(step, i * height, 1, height);
      if (!rate) return;
      context.fillStyle = hot;
      context.globalAlpha = HEAT_MIN + (1 - HEAT_MIN) * Math.sqrt(rate / row.partitions / grid.scaleMax);
      context.fillRect(step, i * height, 1, height);
      context.globalAlpha = 1;
    });
    context.fillStyle = row.start === undefined ? betweenStores : betweenRows;
    if (i) context.fillRect(0, i * height, canvas.width, 1);
  });
}
