// Draws the ring: one band for each position in the preference lists, coloured by owner.

import { el, show, svg } from './dom.js';
import { count, counted, percent } from './format.js';

const outside = 98;
const inside = 52;
const hues = 8;
// More arcs than this would be too fine to see, so shorter arcs are merged.
const arcsMax = 1024;

export const hueOf = (member) => `hue${(member - 1) % hues}`;

const at = (radius, turn) => {
  const angle = 2 * Math.PI * turn - Math.PI / 2;
  return `${(radius * Math.cos(angle)).toFixed(2)} ${(radius * Math.sin(angle)).toFixed(2)}`;
};

// Returns the SVG path of a piece of a band. `from` and `to` are fractions of a full turn. An SVG arc needs two
// distinct ends, so a full turn keeps a tiny gap.
function piece(inner, outer, from, to) {
  const end = Math.min(to, from + 0.99999);
  const large = end - from > 0.5 ? 1 : 0;
  return (
    `M${at(outer, from)}A${outer} ${outer} 0 ${large} 1 ${at(outer, end)}L${at(inner, end)}` +
    `A${inner} ${inner} 0 ${large} 0 ${at(inner, from)}Z`
  );
}

export class Ring {
  #arcs = []; // Each arc is {partitions, owners, moving}.
  #chosen = null; // The member whose partitions are highlighted, or null.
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

  // Redraws the ring with new arcs. The arcs change only when the cluster state does.
  setArcs(arcs) {
    this.#arcs = arcs;
    this.total = arcs.reduce((sum, arc) => sum + arc.partitions, 0);
    this.#drawPicture();
  }

  // Returns for each member how many partitions it owns, and for how many of them it is the first owner.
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

  // Returns one path for each band and owner. Adjacent arcs with the same owner become one piece.
  #paths() {
    const bands = Math.max(0, ...this.#arcs.map((arc) => arc.owners.length));
    const step = (outside - inside) / bands;
    const least = this.total / arcsMax;
    const paths = new Map();
    for (let band = 0; band < bands; band += 1) {
      const add = (owner, from, to) => {
        // An owner may be missing, because the preference lists differ in length while the number of copies changes.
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

  // Draws the members that don't answer as hollow. If a member is chosen, draws all others faint.
  #mark() {
    const silent = new Set(this.#members.filter((member) => member.silent).map(({ member }) => member));
    for (const path of this.picture.querySelectorAll('path')) {
      const member = Number(path.dataset.member);
      path.classList.toggle('silent', silent.has(member));
      path.classList.toggle('faint', this.#chosen !== null && this.#chosen !== member);
    }
  }
}
