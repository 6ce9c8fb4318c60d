// Helpers shared by all panels: DOM elements, number formatting, events and drawing.

/** @typedef {Node | string | null | undefined | false} Child */

/**
 * An element of index.html.
 * @param {string} id
 * @returns {any}
 */
export const $ = (id) => document.getElementById(id);

/**
 * Creates an element. Strings become text nodes and are never parsed as HTML.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Record<string, any>} [props] attributes; `onclick` and the like are listeners
 * @param {...(Child | Child[])} children
 * @returns {HTMLElementTagNameMap[T]}
 */
export function h(tag, props = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(props)) {
    if (name.startsWith('aria-')) element.setAttribute(name, String(value));
    else if (value == null || value === false) continue;
    else if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...present(children));
  return element;
}

/** @param {(Child | Child[])[]} children */
const present = (children) =>
  /** @type {(Node | string)[]} */ (children.flat().filter((it) => it != null && it !== false));

/**
 * Replaces the children of an element.
 * @param {Element} element
 * @param {...(Child | Child[])} children
 */
export const fill = (element, ...children) => element.replaceChildren(...present(children));

const SVG = 'http://www.w3.org/2000/svg';

/**
 * Creates an SVG image from paths.
 * @param {string} box
 * @param {string} name its class
 * @param {...[string, string]} paths class and outline of each
 */
export function svgImage(box, name, ...paths) {
  const svg = document.createElementNS(SVG, 'svg');
  svg.setAttribute('viewBox', box);
  svg.setAttribute('class', name);
  svg.setAttribute('aria-hidden', 'true');
  for (const [kind, outline] of paths) {
    const path = document.createElementNS(SVG, 'path');
    path.setAttribute('class', kind);
    path.setAttribute('d', outline);
    svg.append(path);
  }
  return svg;
}

/**
 * Sets the text of an element, and leaves the DOM untouched if the text is unchanged.
 * @param {Node | null | undefined} element
 * @param {string} text
 */
export function set(element, text) {
  const node = element?.firstChild;
  if (node?.nodeType === 3 && node === element?.lastChild) {
    if (node.nodeValue !== text) node.nodeValue = text;
  } else if (element && element.textContent !== text) element.textContent = text;
}

/**
 * Sets an attribute, unless it already has that value.
 * @param {Element} element
 * @param {string} name
 * @param {string | number | boolean} value
 */
export function setAttr(element, name, value) {
  if (element.getAttribute(name) !== String(value)) element.setAttribute(name, String(value));
}

/** Shows the parts of an exchange's text that stand between backticks as code. @param {string} text */
export const withCode = (text) => text.split(/`([^`]*)`/).map((part, index) => (index % 2 ? h('code', {}, part) : part));

/** @param {string} text */
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1).replace(/\.$/, '') + '.';

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// ---- Numbers. Prices and amounts are strings: they are truncated, never rounded.

/**
 * Formats "60013.05000000" as "60,013.05".
 * @param {string | number} number
 * @param {number} [places]
 */
export function grouped(number, places = 0) {
  const [integer = '', fraction = ''] = String(number).split('.');
  const groups = integer.replace(/\B(?=(\d{3})+(?!\d))/g, ',');
  return places ? groups + '.' + fraction.slice(0, places).padEnd(places, '0') : groups;
}

/**
 * Like `grouped`, but keeps every digit that is not a trailing zero. Other text is returned unchanged.
 * @param {string} number
 * @param {number} [places] the minimum
 */
export function exact(number, places = 0) {
  return isDecimal(number) ? grouped(number, Math.max(places, placesOf(number))) : number;
}

/**
 * Formats an average price. Unlike a price it is rounded, because a division has made it: 59766.1 can arrive as 59766.09999999.
 * @param {string | number} number
 * @param {number} places
 */
export function average(number, places) {
  const units = Math.round(Number(`${Number(number).toFixed(8)}e${places}`));
  return grouped((units / 10 ** places).toFixed(places), places);
}

/** The number of characters that fit into a column of the order book. */
const COLUMN_LENGTH = 9;
const MILLIONS = ['M', 'B', 'T'];

/**
 * Like `exact`, for a narrow column: it drops decimal places, and writes "1,234,567,890" as "1.234 B".
 * @param {string} number
 * @param {number} places
 * @param {number} length the number of characters that fit
 */
export function fitted(number, places, length = COLUMN_LENGTH) {
  const [first = '', ...groups] = grouped(number).split(',');
  const unit = MILLIONS[groups.length - 2];
  if (unit) return `${first}.${groups[0]?.slice(0, 4 - first.length)} ${unit}`;
  const whole = exact(number, places);
  if (whole.length <= length || Number(number) < 0.001) return whole;
  return grouped(number, Math.max(0, length - grouped(number).length - 1));
}

/** @param {string} text */
export const isDecimal = (text) => /^\d+(\.\d+)?$/.test(text);

/** The number of decimal places, without trailing zeros. @param {string} number */
export const placesOf = (number) => (number.split('.')[1] ?? '').replace(/0+$/, '').length;

/** Formats "1 rule" or "2 rules". @param {number} count @param {string} noun */
export const plural = (count, noun) => `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`;

/** @param {string} number */
export const trimmed = (number) => (number.includes('.') ? number.replace(/\.?0+$/, '') : number);

/**
 * Formats a number with its sign. The minus sign is as wide as the plus sign.
 * @param {number} value
 * @param {number} places
 */
export function signed(value, places) {
  const text = grouped(Math.abs(value).toFixed(places), places);
  return (Number(value.toFixed(places)) === 0 ? '' : value > 0 ? '+' : '\u2212') + text;
}

/** The total quantity from the best price up to each level of a book. @param {Level[]} levels best first */
export function accumulate(levels) {
  let total = 0;
  return levels.map(([price, quantity]) => ({ price: Number(price), total: (total += Number(quantity)) }));
}

/**
 * Formats a time of day. All times in the web UI are UTC.
 * @param {number} time
 * @param {boolean} [precise]
 */
export const clock = (time, precise) => new Date(time).toISOString().slice(11, precise ? 23 : 19);

/** Formats a date and a time of day. @param {number} time */
export const dateTime = (time) => new Date(time).toISOString().slice(0, 19).replace('T', ' ');

// ---- Drawing. Each panel is drawn at most once per frame, however many messages arrive.

/** @type {Set<() => void>} */
const dirty = new Set();

/** @param {() => void} panel */
export function draw(panel) {
  if (!dirty.size) {
    requestAnimationFrame(() => {
      const panels = [...dirty];
      dirty.clear();
      for (const each of panels) each();
    });
  }
  dirty.add(panel);
}

/**
 * Returns a function that redraws the panel at most once per `pause` milliseconds.
 * @param {() => void} panel
 * @param {number} pause
 */
export function throttle(panel, pause) {
  let timer = 0;
  return () => {
    timer ||= setTimeout(() => {
      timer = 0;
      draw(panel);
    }, pause);
  };
}

/**
 * Returns a function that runs `load` if `isWanted`, one run at a time. A call during a run causes one more.
 * @param {() => unknown} isWanted
 * @param {() => Promise<void>} load
 */
export function oneAtATime(isWanted, load) {
  let isLoading = false;
  let isStale = false;
  return async () => {
    isStale = true;
    if (isLoading) return;
    isLoading = true;
    while (isStale && isWanted()) {
      isStale = false;
      await load();
    }
    isLoading = false;
  };
}

/** @type {Record<string, ((payload: any) => void)[]>} */
const listeners = {};

/**
 * @template {keyof Events} K
 * @param {K | K[]} what one event or several
 * @param {(payload: Events[K]) => void} listener
 */
export function on(what, listener) {
  for (const event of Array.isArray(what) ? what : [what]) (listeners[event] ??= []).push(listener);
}

/**
 * @template {keyof Events} K
 * @param {K} what
 * @param {Events[K]} payload
 */
export const emit = (what, payload) => listeners[what]?.forEach((listener) => listener(payload));

/**
 * Makes `rows` the children of `parent`. Rows that keep their position are not reinserted, which preserves
 * focus, selection and a click in progress.
 * @param {Element} parent
 * @param {Element[]} rows
 */
export function arrange(parent, rows) {
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  const wanted = new Set(rows);
  for (const row of [...parent.children]) if (!wanted.has(row)) row.remove();
  let at = parent.firstChild;
  for (const row of rows) {
    if (row === at) at = at.nextSibling;
    else parent.insertBefore(row, at);
  }
  if (focused !== document.activeElement) focused?.focus({ preventScroll: true });
}

// Drawing never reads the layout: sizes come from an observer, colours are read once for each theme.

/** @type {Map<Element, [number, number]>} */
const sizes = new Map();
const observer = new ResizeObserver((entries) => {
  for (const { target, contentRect } of entries) {
    sizes.set(target, [Math.floor(contentRect.width), Math.floor(contentRect.height)]);
  }
  emit('size', null);
});

/**
 * The width and height of an element; zeros while it is hidden.
 * @param {Element} element
 * @returns {[number, number]}
 */
export function size(element) {
  const known = sizes.get(element);
  if (!known) {
    sizes.set(element, [0, 0]);
    observer.observe(element);
  }
  return known ?? [0, 0];
}

/** @type {Record<string, string>} */
let palette = {};

/** @param {string} name */
export const color = (name) =>
  (palette[name] ??= getComputedStyle(document.documentElement)
    .getPropertyValue('--' + name)
    .trim());

/** The smallest step of 1, 2 or 5 times a power of ten that is not below `least`. @param {number} least */
export function roundStep(least) {
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= least) ?? power;
}

/**
 * The round values in a range, for an axis, and the decimal places that they need.
 * @param {number} low @param {number} high
 */
export function axisValues(low, high, stepsMax = 4) {
  const step = roundStep((high - low || 1) / stepsMax);
  const first = Math.ceil(low / step);
  const values = Array.from({ length: Math.floor(high / step) - first + 1 }, (_, index) => (first + index) * step);
  return { values, places: Math.max(0, -Math.floor(Math.log10(step) + 1e-9)) };
}

export function repaint() {
  palette = {};
  emit('size', null);
}

export const FONT = '11px Inter, system-ui, sans-serif';

/**
 * Resizes a canvas to its parent and clears it. Returns null while it is hidden.
 * @param {HTMLCanvasElement} canvas
 * @returns {[CanvasRenderingContext2D, number, number] | null}
 */
export function prepareCanvas(canvas) {
  const [width, height] = size(/** @type {Element} */ (canvas.parentElement));
  const context = canvas.getContext('2d');
  if (!width || !height || !context) return null;
  const scale = devicePixelRatio || 1;
  if (canvas.width !== Math.round(width * scale) || canvas.height !== Math.round(height * scale)) {
    canvas.width = width * scale;
    canvas.height = height * scale;
    canvas.style.width = width + 'px';
    canvas.style.height = height + 'px';
  }
  context.setTransform(scale, 0, 0, scale, 0, 0);
  context.clearRect(0, 0, width, height);
  context.font = FONT;
  context.textBaseline = 'middle';
  context.textAlign = 'left';
  return [context, width, height];
}

/**
 * Copies text to the clipboard and shows the result on the button.
 * @param {HTMLElement} button
 * @param {string} text
 */
export async function copy(button, text) {
  const before = button.dataset.text ?? (button.dataset.text = button.textContent ?? '');
  let label = 'Copied';
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    label = 'Copy manually'; // Browsers allow clipboard access only over https or loopback.
  }
  set(button, label);
  setTimeout(() => set(button, before), 1200);
}

/**
 * Runs an operator's action, and shows its error, if any.
 * @param {Element} errorText
 * @param {() => Promise<unknown>} action
 * @param {HTMLButtonElement[]} [buttons] they are disabled meanwhile
 */
export async function attempt(errorText, action, buttons = []) {
  set(errorText, '');
  for (const button of buttons) button.disabled = true;
  await action().catch((error) => set(errorText, error.message));
  for (const button of buttons) button.disabled = false;
}

/** Parses JSON. An integer that a number would round, such as a large order id, becomes text. @param {string} text */
export function parseJson(text) {
  const keep = (/** @type {string} */ it) => (/^\d+$/.test(it) && !Number.isSafeInteger(Number(it)) ? `"${it}"` : it);
  return JSON.parse(/\d{16}/.test(text) ? text.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, keep) : text);
}
