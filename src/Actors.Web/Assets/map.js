// @ts-check
// Draws all nodes as squares, grouped by place, pool or class.
import { go } from './page.js';

const across = 10;
const gap = 16;
const title = 20;
const smallest = 7;
const largest = 26;
const soonest = 2000;

/**
 * @param {HTMLElement} view
 * @param {AbortSignal} gone
 */
export function start(view, gone) {
  const canvas = document.createElement('canvas');
  const tip = document.createElement('p');
  tip.className = 'tip';
  tip.setAttribute('role', 'status');
  canvas.tabIndex = 0;
  canvas.setAttribute('role', 'img');
  canvas.setAttribute('aria-label', 'Map of the nodes. Arrow keys move, Enter opens a node. The table shows the same as rows.');
  view.replaceChildren(canvas, tip);

  /** @type {any} */
  let nodes;
  /** @type {[number, number][]} */
  let places = [];
  let size = smallest, chosen = -1, loaded = 0, again = 0;

  async function load() {
    loaded = Date.now();
    const answer = await fetch(new URL(`clients/map${location.search}`, document.baseURI));
    if (!answer.ok || gone.aborted) return;
    nodes = await answer.json();
    draw();
  }

  /** @param {string} name */
  const colour = name => { canvas.style.color = `var(${name})`; return getComputedStyle(canvas).color; };

  function draw() {
    if (!nodes) return;
    const width = view.clientWidth;
    /** @type {number[]} */
    const counts = nodes.groups.map(() => 0);
    for (const group of nodes.group) counts[group]++;
    const fits = (/** @type {number} */ s) => {
      const columns = Math.max(1, Math.floor((width + gap) / (across * s + gap)));
      let height = 0;
      for (let row = 0; row < counts.length; row += columns) height += title + gap + s * Math.ceil(Math.max(...counts.slice(row, row + columns)) / across);
      return { columns, height };
    };
    // Choose the largest squares that fit on the screen.
    const room = innerHeight - view.getBoundingClientRect().top - scrollY - 60;
    for (size = largest; size > smallest && fits(size).height > room; size--);
    const { columns, height } = fits(size);

    const scale = devicePixelRatio;
    canvas.width = width * scale;
    canvas.height = height * scale;
    canvas.style.height = `${height}px`;
    const draws = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    draws.scale(scale, scale);
    draws.font = '12px Inter, system-ui, sans-serif';
    const [empty, used, full, down, ink, line] = ['--line', '--accent', '--fill-wait', '--fill-bad', '--ink-3', '--control'].map(colour);
    const byCpu = new URLSearchParams(location.search).get('color') === 'cpu';
    const taken = byCpu ? nodes.cpu : nodes.memory;
    places = [];
    let top = 0, index = 0;
    for (let row = 0; row < counts.length; row += columns) {
      const some = counts.slice(row, row + columns);
      some.forEach((count, column) => {
        const left = column * (across * size + gap);
        draws.globalAlpha = 1;
        draws.fillStyle = ink;
        draws.fillText(nodes.groups[row + column], left, top + 12, across * size);
        for (let i = 0; i < count; i++, index++) {
          const [x, y, s] = [left + (i % across) * size, top + title + Math.floor(i / across) * size, size - 1.5];
          places.push([x, y]);
          const isMeant = !nodes.ofJob || nodes.ofJob[index] > 0;
          draws.globalAlpha = isMeant ? 1 : .25;
          draws.fillStyle = nodes.state[index] === 2 ? down : empty;
          draws.fillRect(x, y, s, s);
          if (nodes.state[index] === 2) continue;
          const part = taken[index] / 100;
          draws.fillStyle = part > .9 ? full : used;
          draws.globalAlpha = isMeant ? .35 + .65 * part : .12;
          draws.fillRect(x, y + s * (1 - part), s, s * part);
          if (nodes.state[index] === 1) {
            draws.globalAlpha = 1;
            draws.strokeStyle = line;
            draws.beginPath();
            for (let stripe = 3; stripe < 2 * s; stripe += 4) { draws.moveTo(x + Math.max(0, stripe - s), y + Math.min(s, stripe)); draws.lineTo(x + Math.min(s, stripe), y + Math.max(0, stripe - s)); }
            draws.stroke();
          }
          if (nodes.sole[index]) {
            draws.globalAlpha = isMeant ? 1 : .25;
            draws.fillStyle = down;
            draws.beginPath();
            draws.moveTo(x + s * .55, y);
            draws.lineTo(x + s, y);
            draws.lineTo(x + s, y + s * .45);
            draws.fill();
          }
          if (index === chosen) { draws.globalAlpha = 1; draws.strokeStyle = ink; draws.lineWidth = 2; draws.strokeRect(x - 1, y - 1, s + 2, s + 2); draws.lineWidth = 1; }
        }
      });
      top += title + gap + size * Math.ceil(Math.max(...some) / across);
    }
  }

  /** @param {number} index */
  function choose(index) {
    if (index === chosen) return;
    chosen = index;
    draw();
    tip.hidden = index < 0;
    if (index < 0) return;
    const state = ['', ', ineligible or draining', ', down'][nodes.state[index]];
    const ofJob = nodes.ofJob ? `, ${nodes.ofJob[index]} of the job` : '';
    tip.textContent = `${nodes.name[index]}${state}: ${nodes.allocations[index]} allocations${ofJob}, CPU ${nodes.cpu[index]} %, memory ${nodes.memory[index]} %`;
    if (nodes.sole[index]) tip.textContent += `. Only here: ${nodes.sole[index]}`;
    tip.style.left = `${Math.min(places[index][0], view.clientWidth - 260)}px`;
    tip.style.top = `${places[index][1] + size + 6}px`;
  }

  const open = () => { if (chosen >= 0) go(new URL(`clients/${nodes.id[chosen]}`, document.baseURI)); };
  canvas.onmousemove = e => choose(places.findIndex(([x, y]) => e.offsetX >= x && e.offsetX < x + size && e.offsetY >= y && e.offsetY < y + size));
  canvas.onmouseleave = () => choose(-1);
  canvas.onclick = open;
  canvas.onkeydown = e => {
    const step = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: across, ArrowUp: -across }[e.key];
    if (step) { e.preventDefault(); choose(Math.max(0, Math.min(places.length - 1, chosen + step))); }
    if (e.key === 'Enter') open();
  };
  const resized = new ResizeObserver(draw);
  resized.observe(view);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw, { signal: gone });
  // The page was updated: reload the data, immediately if the filter has changed.
  let search = location.search;
  document.addEventListener('shown', () => {
    clearTimeout(again);
    again = setTimeout(load, location.search === search ? Math.max(0, loaded + soonest - Date.now()) : 0);
    search = location.search;
  }, { signal: gone });
  gone.addEventListener('abort', () => { resized.disconnect(); clearTimeout(again); });
  load();
}
