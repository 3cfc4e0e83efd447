// Builds elements. Data from the cluster always becomes text, never markup.

const svgSpace = 'http://www.w3.org/2000/svg';

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === null || value === false) continue;
    if (name === 'style') for (const [property, text] of Object.entries(value)) node.style.setProperty(property, text);
    else node.setAttribute(name, value === true ? '' : value);
  }
  node.append(...children.flat(Infinity).filter((child) => child || child === 0));
  return node;
}

export const el = (name, attributes = {}, ...children) => fill(document.createElement(name), attributes, children);
export const svg = (name, attributes = {}, ...children) =>
  fill(document.createElementNS(svgSpace, name), attributes, children);
export const byId = (id) => document.getElementById(id);

// Replaces the children of `node`, unless they are unchanged. Leaving unchanged children in place keeps the user's text
// selection and reading position.
export function show(node, ...children) {
  const next = fill(node.cloneNode(false), {}, children);
  if (!next.isEqualNode(node)) node.replaceChildren(...next.childNodes);
}

// Builds a table that becomes a list of cards on a phone. Each column is [title, kind], and the kind 'number' aligns to
// the right. Each row is a list of texts or elements, of which the first is the row's heading.
export function table(label, columns, rows) {
  const kindOf = (i) => columns[i][1];
  return el(
    'table',
    { role: 'table', 'aria-label': label, class: 'cards' },
    el(
      'thead',
      { role: 'rowgroup' },
      el(
        'tr',
        { role: 'row' },
        columns.map(([title], i) => el('th', { role: 'columnheader', scope: 'col', class: kindOf(i) }, title)),
      ),
    ),
    el(
      'tbody',
      { role: 'rowgroup' },
      rows.map((row) =>
        el(
          'tr',
          { role: 'row' },
          row.map((cell, i) =>
            i === 0
              ? el('th', { role: 'rowheader', scope: 'row' }, cell)
              : el(
                  'td',
                  {
                    role: 'cell',
                    class: `${kindOf(i) ?? ''}${cell === '–' ? ' empty' : ''}`,
                    'data-title': columns[i][0],
                  },
                  cell,
                ),
          ),
        ),
      ),
    ),
  );
}
