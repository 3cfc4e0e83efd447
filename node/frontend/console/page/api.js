// Reads from the node that served this page.

// A failed read. Its message is the node's explanation, or says that the node does not answer.
export class Refusal extends Error {}

export async function read(path, { token = '', patience = 4000 } = {}) {
  let response;
  let text;
  try {
    const headers = token ? { Authorization: `Bearer ${token}` } : {};
    response = await fetch(path, { headers, signal: AbortSignal.timeout(patience) });
    text = await response.text();
  } catch {
    throw new Refusal('This node does not answer.');
  }
  if (!response.ok) throw new Refusal(text.trim() || `This node answers with status ${response.status}.`);
  return JSON.parse(text);
}
