// Formats numbers with their units, and bytes as text.

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

export const count = (n) => (n < 100_000 ? whole.format(n) : short.format(n));

// Formats a count with its noun: "1 record", "1,240 records".
export const counted = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

export const percent = (part, all) => (all > 0 ? `${((part * 100) / all).toFixed(1)} %` : '–');

export function bytes(n) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  while (n >= 1024 && unit + 1 < units.length) {
    n /= 1024;
    unit += 1;
  }
  return `${unit === 0 ? whole.format(n) : n.toFixed(1)} ${units[unit]}`;
}

// Formats a duration: "250 ms", "12 s", "5 min 2 s", "3 h", "2 d 5 h".
export function duration(seconds) {
  if (seconds > 0 && seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  const s = Math.floor(seconds);
  const of = (size, unit, part, small) => {
    const rest = Math.floor((s % size) / part);
    return `${Math.floor(s / size)} ${unit}${rest > 0 ? ` ${rest} ${small}` : ''}`;
  };
  if (s < 60) return `${s} s`;
  if (s < 3600) return of(60, 'min', 1, 's');
  return s < 86_400 ? of(3600, 'h', 60, 'min') : of(86_400, 'd', 3600, 'h');
}

export function latency(seconds) {
  const ms = seconds * 1000;
  return `${ms < 10 ? ms.toFixed(1) : whole.format(ms)} ms`;
}

export const time = (date) => date.toLocaleTimeString('en-GB');

// Matches control characters, and characters that have no width or change the direction of the text.
const hidden = /[\u0000-\u001f\u007f-\u009f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]/gu;
const named = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' };
const escapeByte = (byte) => `\\x${byte.toString(16).padStart(2, '0')}`;
const escapeCharacter = (c) => named[c] ?? [...new TextEncoder().encode(c)].map(escapeByte).join('');

// Escapes bytes into one unambiguous line, as `henge scan` prints keys. `cut` says that the bytes are only the start of
// a longer text. An incomplete character at their end is then left out.
export function escaped(data, cut = false) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
      .decode(data, { stream: cut })
      .replace(/\\/g, '\\\\')
      .replace(hidden, escapeCharacter);
  } catch {
    return [...data]
      .map((byte) =>
        byte === 0x5c ? '\\\\' : byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : escapeByte(byte),
      )
      .join('');
  }
}

// Returns the bytes of a line that escaped() has made. Throws an Error that explains a malformed line.
export function unescaped(line) {
  const plain = { t: 9, n: 10, r: 13, '\\': 92 };
  const data = [];
  for (const part of line.matchAll(/\\x([0-9a-f]{2})|\\([tnr\\])|(\\)|([^\\]+)/gi)) {
    if (part[3])
      throw new Error('After a backslash only t, n, r, a backslash, or x with two hexadecimal digits may follow.');
    if (part[1]) data.push(parseInt(part[1], 16));
    else if (part[2]) data.push(plain[part[2].toLowerCase()]);
    else data.push(...new TextEncoder().encode(part[4]));
  }
  return Uint8Array.from(data);
}

export const toBase64 = (data) => btoa(String.fromCharCode(...data));
export const fromBase64 = (text) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
