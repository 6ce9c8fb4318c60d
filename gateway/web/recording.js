// The bar that shows and controls the clock of a recording.
import { $, dateTime, fill, h, on, set } from './base.js';
import { admin } from './net.js';
import { expectFastMarket } from './polling.js';
import { S } from './state.js';

const SPEEDS = ['1', '10', '60', '600', '3600', '86400', 'max'];

const speed = /** @type {HTMLSelectElement} */ ($('clock-speed'));
/** @type {Clock | undefined} */
let clock;
/** The speed that the user selected while the clock was paused. It applies when the clock resumes. */
let nextSpeed = '';
let error = '';

/** @param {string} it */
const speedLabel = (it) => (it === 'max' ? 'full speed' : Number(it).toLocaleString('en') + '\u00d7');

function drawClock() {
  $('recording').hidden = !clock;
  if (!clock) return;
  const { time, running, end } = clock;
  set($('recorded-time'), dateTime(time) + ' UTC');
  const playback = running ? `playing at ${speedLabel(clock.speed)}` : 'paused';
  set($('playback'), error || end || playback);
  $('playback').className = error || end ? 'warn' : 'dim';
  drawProgress(clock);
  $('clock-controls').hidden = !S.isOperator;
  set($('clock-run'), running ? 'Pause' : 'Resume');
  $('clock-step').disabled = Boolean(end);
  if (running) nextSpeed = '';
  const speeds = [...new Set([...SPEEDS, clock.speed])];
  if (speeds.join() !== [...speed.options].map((it) => it.value).join()) {
    fill(speed, ...speeds.map((it) => h('option', { value: it }, speedLabel(it))));
  }
  const selected = nextSpeed || clock.speed;
  if (speed.value !== selected) speed.value = selected;
}

/** @param {Clock} clock */
function drawProgress({ time, from, to, round }) {
  $('progress').hidden = $('played').hidden = to == null;
  if (to == null) return;
  const done = time >= to ? 1 : Math.max(0, (time - from) / (to - from));
  $('progress').value = done;
  $('progress').title = `${dateTime(from)} to ${dateTime(to)} UTC`;
  set($('played'), `${Math.floor(done * 100)} %${round > 1 ? ` of round ${round}` : ''}`);
}

/** The new state comes with `!state`. The response may be older than that. @param {{ action: string, speed?: string }} body */
async function move(body) {
  if (body.speed === 'max') expectFastMarket();
  try {
    await admin('clock', { method: 'POST', body });
    error = '';
  } catch (failure) {
    error = /** @type {Error} */ (failure).message;
  }
  drawClock();
}

$('clock-run').onclick = () =>
  move(clock?.running ? { action: 'pause' } : { action: 'run', speed: speed.value });
$('clock-step').onclick = () => move({ action: 'step' });
speed.onchange = () =>
  clock?.running ? move({ action: 'run', speed: speed.value }) : (nextSpeed = speed.value);

on('state', (state) => {
  clock = state.clock;
  drawClock();
});
on('who', drawClock);
