// The ring: one band for each place in the preference lists, coloured by owner.

import { el, show, svg } from './dom.js';
import { count, counted, percent } from './format.js';

const outside = 98;
const inside = 52;
const hues = 8;
// Finer arcs than this can't be seen: several of them become one.
const arcsMax = 1024;

export const hueOf = (member) => `hue${(member - 1) % hues}`;

const at = (radius, turn) => {
  const angle = 2 * Math.PI * turn - Math.PI / 2;
  return `${(radius * Math.cos(angle)).toFixed(2)} ${(radius * Math.sin(angle)).toFixed(2)}`;
};

// A piece of a band between two parts of a full turn. A whole turn has no two ends, so it leaves out a hair.
function piece(inner, outer, from, to) {
  const end = Math.min(to, from + 0.99999);
  const large = end - from > 0.5 ? 1 : 0;
  return (
    `M${at(outer, from)}A${outer} ${outer} 0 ${large} 1 ${at(outer, end)}L${at(inner, end)}` +
    `A${inner} ${inner} 0 ${large} 0 ${at(inner, from)}Z`
  );
}

export class Ring {
  #arcs = []; // {partitions, owners, moving}
  #chosen = null; // the member whose share stands out
  #members = [];

  constructor(container) {
    this.picture = svg('svg', { viewBox: '-100 -100 200 200', role: 'img' });
    this.legend = el('ul', { class: 'owners', 'aria-label': 'Owners: choose one to see its partitions' });
    container.append(this.picture, this.legend);
    this.legend.addEventListener('click', (event) => {
      const button = event.target.closest('button');
      if (button) this.#choose(Number(button.dataset.member));
    });
  }

  // The owners change with the cluster state only.
  setArcs(arcs) {
    this.#arcs = arcs;
    this.total = arcs.reduce((sum, arc) => sum + arc.partitions, 0);
    this.#drawPicture();
  }

  // How many partitions each member owns, and of how many it is the first owner.
  shares() {
    const shares = new Map();
    for (const { partitions, owners } of this.#arcs) {
      owners.forEach((owner, place) => {
        const share = shares.get(owner) ?? { owned: 0, first: 0 };
        share.owned += partitions;
        share.first += place === 0 ? partitions : 0;
        shares.set(owner, share);
      });
    }
    return shares;
  }

  showMembers(members) {
    this.#members = members;
    this.#drawLegend();
  }

  #choose(member) {
    this.#chosen = this.#chosen === member ? null : member;
    this.#drawLegend();
  }

  // For each band and owner one path: neighbours with the same owner are one piece.
  #paths() {
    const bands = Math.max(0, ...this.#arcs.map((arc) => arc.owners.length));
    const step = (outside - inside) / bands;
    const least = this.total / arcsMax;
    const paths = new Map();
    for (let band = 0; band < bands; band += 1) {
      const add = (owner, from, to) => {
        // The lists differ in length while the number of copies changes.
        if (owner === undefined) return;
        const outer = outside - band * step;
        const name = `${band}/${owner}`;
        paths.set(name, (paths.get(name) ?? '') + piece(outer - step + 1.2, outer, from / this.total, to / this.total));
      };
      let begin = 0;
      let place = 0;
      let owner;
      for (const arc of this.#arcs) {
        if (arc.owners[band] !== owner && place - begin >= least) {
          add(owner, begin, place);
          begin = place;
        }
        if (place === begin) owner = arc.owners[band];
        place += arc.partitions;
      }
      if (place > begin) add(owner, begin, place);
    }
    return paths;
  }

  #drawPicture() {
    const lengths = this.#arcs.map((arc) => arc.owners.length);
    const most = Math.max(0, ...lengths);
    const least = Math.min(most, ...lengths);
    const copies = `${least < most ? `${least} to ` : ''}${counted(most, 'copy', 'copies')}`;
    show(
      this.picture,
      [...this.#paths()].map(([name, d]) => {
        const owner = Number(name.split('/')[1]);
        return svg('path', { class: hueOf(owner), 'data-member': owner, d });
      }),
      svg('text', { y: -4, class: 'middle' }, count(this.total)),
      svg('text', { y: 10, class: 'middle small' }, 'partitions'),
      svg('text', { y: 22, class: 'middle small' }, copies),
    );
    this.picture.setAttribute(
      'aria-label',
      `${count(this.total)} partitions with ${copies} each. ` +
        'The outer band shows the first owners. The list has the shares.',
    );
    this.#mark();
  }

  #drawLegend() {
    const shares = this.shares();
    const kept = document.activeElement?.closest?.('.owners button')?.dataset.member;
    show(
      this.legend,
      this.#members.map(({ member, name, silent }) => {
        const share = shares.get(member) ?? { owned: 0, first: 0 };
        return el(
          'li',
          {},
          el(
            'button',
            {
              type: 'button',
              'data-member': member,
              'aria-pressed': String(this.#chosen === member),
              class: silent ? 'silent' : null,
            },
            el('span', { class: `swatch ${hueOf(member)}` }),
            el('strong', {}, name),
            el('span', {}, `${percent(share.owned, this.total)}`),
            el('span', { class: 'soft' }, `first of ${percent(share.first, this.total)}`),
          ),
        );
      }),
    );
    if (kept) this.legend.querySelector(`[data-member="${kept}"]`)?.focus();
    this.#mark();
  }

  // Members that don't answer are hollow, and those beside the chosen one faint.
  #mark() {
    const silent = new Set(this.#members.filter((member) => member.silent).map(({ member }) => member));
    for (const path of this.picture.querySelectorAll('path')) {
      const member = Number(path.dataset.member);
      path.classList.toggle('silent', silent.has(member));
      path.classList.toggle('faint', this.#chosen !== null && this.#chosen !== member);
    }
  }
}
