// The axes of charts: where a value lies, which values get labels, and how they are written.

/**
 * A horizontal axis. It converts the first number of a row, its place, to a position that is linear on the screen.
 * @typedef {object} Axis
 * @property {(place: number) => number} positionOf
 * @property {(position: number) => number} placeAt
 * @property {(place: number) => number} snap the place whose values are shown while the pointer is at this one
 * @property {(place: number) => string} text
 * @property {(span: Span, width: number) => Label[]} labels the most important first, because not all may have room
 * @property {number} labelWidth
 */
/** @typedef {{ place: number, text: string }} Label */
/** @typedef {{ from: number, to: number, start: number, length: number }} Span the shown places, and their positions */
/**
 * @typedef {object} Unit
 * @property {(value: number) => string} text under the pointer
 * @property {(number: string, value: number) => string} [label] of a line of the grid; by default its number
 * @property {number} [stepMin]
 * @property {boolean} [isNeverNegative]
 * @property {boolean} [isLogarithmic]
 */

const DAY_MS = 86_400_000;
/** The lengths of candles and of the steps of dates, in seconds. Beyond the last they double. */
const SECONDS = [1, 2, 5, 15, 30, 60, 120, 300, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400];
const DATE_LABEL_WIDTH = 120;
const NUMBER_LABEL_WIDTH = 56;
/** With longer steps, an axis without closed hours names only the dates. */
const SESSION_STEP_MAX_MS = 7_200_000;
const VALUE_STEPS_MAX = 5;
const VALUE_STEP_HEIGHT_MIN = 22;

const timeText = (/** @type {number} */ time) => new Date(time).toISOString().slice(0, 19).replace('T', ' ');
const numberText = (/** @type {number} */ value) => value.toLocaleString('en-US', { maximumFractionDigits: 8 });

/** @param {number} value @param {number} maximumFractionDigits */
const decimalText = (value, maximumFractionDigits) =>
  value.toLocaleString('en-US', { minimumFractionDigits: 2, maximumFractionDigits });

/** @param {number} us */
function latencyText(us) {
  if (us >= 1e6) return `${numberText(us / 1e6)} s`;
  if (us >= 1e3) return `${numberText(us / 1e3)} ms`;
  return us ? `${us} \u00b5s` : '0';
}

/** @type {Record<string, Unit>} */
const UNITS = {
  number: { text: (value) => decimalText(value, Math.abs(value) >= 100 ? 2 : 6) },
  percent: { text: (value) => `${decimalText(value, 2)} %`, label: (number) => `${number} %`, stepMin: 0.01 },
  orders: { text: (count) => (count === 1 ? '1 order' : `${numberText(count)} orders`), stepMin: 1, isNeverNegative: true },
  microseconds: { text: latencyText, label: (_, us) => latencyText(us), stepMin: 1, isNeverNegative: true },
  logMicroseconds: { text: latencyText, label: (_, us) => latencyText(us), isNeverNegative: true, isLogarithmic: true },
};

/** The smallest of 1, 2 or 5 times a power of ten that is at least this. @param {number} least */
function roundStep(least) {
  const power = 10 ** Math.floor(Math.log10(least));
  return ([1, 2, 5].find((factor) => factor * power >= least) ?? 10) * power;
}

/** The shortest usual duration that is at least `leastMs`, and a multiple of `unitMs`. @param {number} leastMs */
function usualDuration(leastMs, unitMs = 1) {
  const usual = SECONDS.map((seconds) => seconds * 1000).find((ms) => ms >= leastMs && ms % unitMs === 0);
  const longest = Math.max(DAY_MS, unitMs);
  return usual ?? longest * 2 ** Math.max(0, Math.ceil(Math.log2(leastMs / longest)));
}

/**
 * The vertical axis around these values, with the lines of its grid.
 * @param {number[]} values @param {Unit} unit @param {number} height
 */
function valueAxis(values, unit, height) {
  // A logarithmic axis has no place for zero.
  const positionOf = (/** @type {number} */ value) => (unit.isLogarithmic ? Math.log10(Math.max(value, 1)) : value);
  const least = values.length ? positionOf(Math.min(...values)) : 0;
  const most = values.length ? positionOf(Math.max(...values)) : 0;
  const steps = Math.min(Math.floor(height / VALUE_STEP_HEIGHT_MIN), VALUE_STEPS_MAX);
  const stepMin = Math.max((most - least) / steps, unit.stepMin ?? Math.abs(most) / 1e5, 1e-8);
  const step = unit.isLogarithmic ? 1 : roundStep(stepMin);
  // Equal values still need one step, which lies below them if it can.
  const highest = Math.max(Math.ceil(most / step), unit.isNeverNegative ? 1 : -Infinity);
  const lowest = Math.min(Math.floor(least / step), highest - 1);
  const minimumFractionDigits = Math.min(Math.max(0, -Math.floor(Math.log10(step) + 1e-9)), 8);
  const lines = [];
  for (let line = lowest; line <= highest; line += 1) {
    const value = unit.isLogarithmic ? 10 ** line : line * step;
    const number = value.toLocaleString('en-US', { minimumFractionDigits });
    lines.push({ value, text: unit.label?.(number, value) ?? number });
  }
  const y = (/** @type {number} */ value) => ((highest - positionOf(value) / step) / (highest - lowest)) * height;
  return { y, lines };
}

/** Dates, on which closed times take no room. @param {[from: number, to: number][]} closedTimes @returns {Axis} */
function dateAxis(closedTimes) {
  let closedMs = 0;
  const closures = closedTimes.map(([from, to]) => {
    const position = from - closedMs;
    closedMs += to - from;
    return { from, to, position };
  });

  /** The last closure that passes a test, which the earlier ones pass too. @param {(closure: typeof closures[0]) => boolean} test */
  function lastClosure(test) {
    let low = 0;
    let high = closures.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const closure = closures[middle];
      if (closure && test(closure)) low = middle + 1;
      else high = middle;
    }
    return closures[low - 1];
  }

  /** The position of a time on the axis, which counts only the milliseconds with an open market. @param {number} time */
  function positionOf(time) {
    const closure = lastClosure(({ from }) => from <= time);
    return closure ? closure.position + Math.max(time - closure.to, 0) : time;
  }

  /** The last time at a position of the axis. @param {number} position */
  function placeAt(position) {
    const closure = lastClosure((candidate) => candidate.position <= position);
    return closure ? closure.to + position - closure.position : position;
  }

  /** The dates on which the market opens, and round times. @type {Axis['labels']} */
  function labels(span, width) {
    const openings = closures.map(({ to }) => to).filter((time) => time >= span.from && time < span.to);
    const dates = openings.map((place) => ({ place, text: timeText(place).slice(0, 10) }));
    const found = dates.filter(({ text }, index) => text !== dates[index - 1]?.text);
    const step = usualDuration((span.length * DATE_LABEL_WIDTH) / width);
    if (openings.length && step > SESSION_STEP_MAX_MS) return found;
    for (let place = Math.ceil(span.from / step) * step; place <= span.to; place += step) {
      const whole = timeText(place);
      const text = place % DAY_MS === 0 ? whole.slice(0, 10) : whole.slice(11, step < 60_000 ? 19 : 16);
      if (placeAt(positionOf(place)) === place) found.push({ place, text });
    }
    return found;
  }

  return { positionOf, placeAt, snap: Number, text: timeText, labels, labelWidth: DATE_LABEL_WIDTH };
}

/** The milliseconds since an event, in bars of this length. @param {number} intervalMs @returns {Axis} */
function elapsedAxis(intervalMs) {
  /** @type {Axis['labels']} */
  function labels(span, width) {
    const step = roundStep((span.length * NUMBER_LABEL_WIDTH * 1.5) / width);
    const found = [];
    for (let place = 0; place <= span.to; place += step) {
      found.push({ place, text: step < 1000 ? `${place} ms` : `${place / 1000} s` });
    }
    return found;
  }

  return {
    positionOf: Number,
    placeAt: Number,
    snap: (ms) => Math.floor(ms / intervalMs) * intervalMs,
    text: (ms) => `${ms < 0 ? '\u2212' : '+'}${numberText(Math.abs(ms))} ms`,
    labels,
    labelWidth: NUMBER_LABEL_WIDTH,
  };
}

/** The rates at which something was measured, on a logarithmic axis. @param {number[]} rates @returns {Axis} */
function rateAxis(rates) {
  const text = (/** @type {number} */ rate) => `${numberText(rate)}/s`;

  /** @type {Axis['snap']} */
  function snap(place) {
    const distance = (/** @type {number} */ rate) => Math.abs(Math.log(rate / place));
    return rates.reduce((nearest, rate) => (distance(rate) < distance(nearest) ? rate : nearest));
  }

  const labels = () => rates.map((place) => ({ place, text: text(place) }));
  return { positionOf: Math.log, placeAt: Math.exp, snap, text, labels, labelWidth: NUMBER_LABEL_WIDTH };
}
