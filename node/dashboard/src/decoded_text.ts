// A body as a search sees it: without JSON escapes and Base64. The rules are those of
// node/admin/messages/text_layers.hpp.
const depth = 4;

const withoutEscapes = (text: string): string =>
  text.replace(/\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/g, escape => JSON.parse(`"${escape}"`));

/** Anything but the Base64 of a text is returned unchanged. */
function withoutBase64(part: string): string {
  const joined = part.replace(/[\r\n]/g, "");
  if (joined.length % 4 || !/^[A-Za-z0-9+/=]+$/.test(joined)) return part;
  try {
    const bytes = Uint8Array.from(atob(joined), character => character.charCodeAt(0));
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return /[\0-\x08\v\f\x0e-\x1f]/.test(text) ? part : text;
  } catch {
    return part;
  }
}

export function decodedText(text: string): string {
  for (let layer = 0; layer < depth; layer++) text = withoutEscapes(text).replace(/[^"]{8,}/g, withoutBase64);
  return text;
}
