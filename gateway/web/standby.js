// The standbys in the cluster view, and the notice of a site that takes no orders.
import { fill, grouped, h } from './base.js';
import { S } from './state.js';

const cards = h('div', { class: 'nodes standbys' });
const problems = h('ul', { class: 'site-problems warn' });
export const standbySection = h('section', {}, h('h3', {}, 'Standby'), cards, problems);

/** @param {number} ms */
const duration = (ms) => (ms < 10_000 ? `${grouped(ms)} ms` : `${grouped(Math.round(ms / 1000))} s`);

/** The text above every view; empty on a primary that trades. */
export function siteNotice() {
  const site = S.state?.site;
  if (site?.takeover === 'unfinished') return 'A switchover is unfinished, so nobody trades. Promote the standby again.';
  if (site?.role === 'standby') {
    return `This is a standby, ${duration(site.standbys[0]?.lagMs ?? 0)} behind its primary. It takes no orders.`;
  }
  if (site?.role === 'fenced') return 'This exchange is fenced, so that another site can take over.';
  return site?.isSplit ? 'Another site was promoted too. New orders are rejected until one is stopped.' : '';
}

/** @param {Standby} standby @param {Site} site */
function card(standby, site) {
  const isOwn = site.role === 'standby';
  const state = isOwn && standby.address ? `${standby.state} ${standby.address}` : standby.state;
  const isHealthy = standby.state === 'following' && standby.lagMs <= site.lagMaxMs;
  const lag = `lag ${duration(standby.lagMs)}, commands behind: ${grouped(standby.behindCommands)}`;
  return h(
    'div',
    { class: 'node', 'data-role': isHealthy ? 'follower' : 'down' },
    h(
      'div',
      {},
      h('b', {}, isOwn ? 'This standby' : `Standby at ${standby.address}`),
      h('span', {}, state),
      h('span', { class: 'dim num' }, lag),
    ),
  );
}

export function drawStandbys() {
  const site = S.state?.site;
  standbySection.hidden = !site;
  if (!site || standbySection.dataset.of === String(S.state?.E)) return;
  standbySection.dataset.of = String(S.state?.E);
  fill(cards, ...site.standbys.map((standby) => card(standby, site)));
  fill(problems, ...site.problems.map((text) => h('li', {}, text)));
}
