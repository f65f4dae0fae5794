// Numbers and times for people. Each function takes an int64 as the API sends it: a string, or absent for 0.

/** @typedef {string | number | bigint | undefined} Figure */

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const ROUNDED = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** @type {[string, number][]} */
const TIME_UNITS = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1_000],
];

/** @param {Figure} value */
export function count(value = 0) {
  return WHOLE.format(typeof value === "string" ? BigInt(value) : value);
}

/**
 * @param {Figure} value
 * @param {string} one
 * @param {string} [many]
 */
export function counted(value, one, many = `${one}s`) {
  return `${count(value)} ${Number(value) === 1 ? one : many}`;
}

/**
 * Three significant digits.
 *
 * @param {Figure} value
 */
export function rounded(value = 0) {
  return ROUNDED.format(Number(value));
}

/** @param {Figure} value */
export function bytes(value = 0) {
  const size = Number(value);
  const unit = Math.min(Math.floor(Math.log2(Math.max(size, 1)) / 10), BYTE_UNITS.length - 1);
  return `${rounded(size / 1024 ** unit)}\u00a0${BYTE_UNITS[unit] ?? ""}`;
}

/** @param {Figure} millis */
export function duration(millis = 0) {
  const length = Number(millis);
  const [unit, size] = TIME_UNITS.find(([, least]) => length >= least) ?? ["ms", 1];
  const amount = length / size;
  return `${size > 1_000 ? count(Math.floor(amount)) : rounded(amount)}\u00a0${unit}`;
}

/**
 * As 2026-01-31 14:05:09, in the browser's time zone.
 *
 * @param {Figure} epochMillis
 */
export function time(epochMillis = 0) {
  const date = new Date(Number(epochMillis));
  return Number.isNaN(date.getTime()) ? `${count(epochMillis)} ms` : date.toLocaleString("sv-SE");
}

/**
 * As "5 min ago" or "in 3 d".
 *
 * @param {Figure} epochMillis
 * @param {number} [nowMillis]
 */
export function relative(epochMillis = 0, nowMillis = Date.now()) {
  const past = Math.round((nowMillis - Number(epochMillis)) / 1_000) * 1_000;
  if (Math.abs(past) < 2_000) return "just now";
  return past > 0 ? `${duration(past)} ago` : `in ${duration(-past)}`;
}
