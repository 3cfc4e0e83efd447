// A live chart of the last minutes. The arrow keys or a pointer pick an earlier moment, whose values are then shown.

import { el, show, svg } from './dom.js';
import { duration, time } from './format.js';

const width = 560;
const height = 120;
// The shortest and the longest time span that a chart shows.
const spanMinMs = 60_000;
const spanMaxMs = 5 * 60_000;

// Rounds up to 1, 2 or 5 times a power of ten.
export function ceiling(value) {
  if (!(value > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((step) => step * power).find((round) => round >= value * 0.999);
}

export class Chart {
  #points = []; // Each point is {at, values}. A value may be null.
  #picked = null; // The point whose values are shown, or null for the newest.

  // `lines` is a list of {name, class}. `text` formats a value with its unit.
  constructor(container, { title, text, lines }) {
    this.text = text;
    this.lines = lines;
    this.title = title;
    this.legend = el('p', { class: 'legend' });
    this.when = el('span', { class: 'soft' });
    this.plot = svg('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' });
    this.top = el('span', { class: 'top-mark soft', 'aria-hidden': 'true' });
    this.begin = el('span');
    this.frame = el(
      'div',
      { class: 'plot', tabindex: 0, role: 'slider', 'aria-label': `${title}: moment to read off` },
      this.plot,
      this.top,
    );
    container.append(
      el('h2', {}, title, ' ', this.when),
      this.legend,
      this.frame,
      el('p', { class: 'axis soft', 'aria-hidden': 'true' }, this.begin, el('span', {}, 'now')),
    );
    this.frame.addEventListener('keydown', (event) => this.#onKey(event));
    this.frame.addEventListener('pointermove', (event) => this.#onPointer(event));
    for (const name of ['pointerleave', 'blur']) this.frame.addEventListener(name, () => this.#pick(null));
    this.#draw();
  }

  add(at, values) {
    this.#points.push({ at, values });
    while (this.#points[0].at < at - spanMaxMs) this.#points.shift();
    this.#draw();
  }

  get #spanMs() {
    return Math.max(spanMinMs, (this.#points.at(-1)?.at ?? 0) - (this.#points[0]?.at ?? 0));
  }

  #pick(point) {
    this.#picked = point;
    this.#draw();
  }

  #onKey(event) {
    const last = this.#points.length - 1;
    const now = this.#picked ? this.#points.indexOf(this.#picked) : last;
    const next = { ArrowLeft: now - 1, ArrowDown: now - 1, ArrowRight: now + 1, ArrowUp: now + 1, Home: 0, End: last }[
      event.key
    ];
    if (next === undefined || last < 0) return;
    event.preventDefault();
    this.#pick(next >= last ? null : this.#points[Math.max(0, next)]);
  }

  #onPointer(event) {
    const box = this.frame.getBoundingClientRect();
    const newest = this.#points.at(-1);
    if (!newest) return;
    const at = newest.at - this.#spanMs * (1 - (event.clientX - box.left) / box.width);
    const near = (best, point) => (Math.abs(point.at - at) < Math.abs(best.at - at) ? point : best);
    this.#pick(this.#points.reduce(near));
  }

  #draw() {
    const newest = this.#points.at(-1);
    const shown = this.#picked && this.#points.includes(this.#picked) ? this.#picked : newest;
    const known = this.#points.flatMap((point) => point.values).filter((value) => value !== null);
    const most = ceiling(Math.max(0, ...known));
    const span = this.#spanMs;
    const x = (point) => width * (1 - (newest.at - point.at) / span);
    const y = (value) => height - 1 - ((height - 2) * value) / most;
    show(
      this.plot,
      [0.5, 1].map((part) => svg('line', { class: 'grid', x1: 0, x2: width, y1: y(most * part), y2: y(most * part) })),
      this.lines.map((line, i) => svg('path', { class: line.class, d: this.#path(i, x, y) })),
      this.#picked && svg('line', { class: 'cursor', x1: x(shown), x2: x(shown), y1: 0, y2: height }),
    );
    show(this.begin, `${duration(span / 1000)} ago`);
    show(this.top, known.length > 0 ? this.text(most) : '');
    const texts = this.lines.map((line, i) => [line, shown?.values[i] ?? null]);
    show(
      this.legend,
      texts.map(([line, value]) =>
        el(
          'span',
          { class: `key ${line.class}` },
          el('strong', {}, value === null ? '–' : this.text(value)),
          ` ${line.name}`,
        ),
      ),
    );
    show(this.when, this.#picked ? time(new Date(shown.at)) : '');
    this.#describe(shown, texts);
  }

  // Returns the SVG path of line `i`. The path has a gap wherever a value is null.
  #path(i, x, y) {
    let pen = 'M';
    let path = '';
    for (const point of this.#points) {
      const value = point.values[i];
      if (value !== null) path += `${pen}${x(point).toFixed(1)} ${y(value).toFixed(1)}`;
      pen = value === null ? 'M' : 'L';
    }
    return path;
  }

  #describe(shown, texts) {
    const last = Math.max(0, this.#points.length - 1);
    const said = texts
      .map(([line, value]) => `${line.name} ${value === null ? 'unknown' : this.text(value)}`)
      .join(', ');
    this.frame.setAttribute('aria-valuemin', 0);
    this.frame.setAttribute('aria-valuemax', last);
    this.frame.setAttribute('aria-valuenow', shown ? this.#points.indexOf(shown) : 0);
    this.frame.setAttribute('aria-valuetext', shown ? `${time(new Date(shown.at))}: ${said}` : 'nothing yet');
  }
}
