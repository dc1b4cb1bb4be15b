// Shortens the ids of a list. Generated ids begin with their time, so it is the end that tells them apart.
const keptMin = 8,
  savedMin = 5;

/** Returns a function that keeps as much of an id's end as is needed for all `ids` to differ. */
export function idShortener(ids: string[]): (id: string) => string {
  const distinct = new Set(ids).size;
  let kept = keptMin;
  const shorten = (id: string): string => {
    const characters = [...id];
    return characters.length < kept + savedMin ? id : `…${characters.slice(-kept).join("")}`;
  };
  while (new Set(ids.map(shorten)).size < distinct) kept++;
  return shorten;
}

/** The one of `ids` that a list shows as `text`, with or without the ellipsis. Any other text stays as it is. */
export function wholeId(text: string, ids: string[]): string {
  if (text.startsWith("…")) return ids.find(id => id.endsWith(text.slice(1))) ?? text;
  const shorten = idShortener(ids);
  return (!ids.includes(text) && ids.find(id => shorten(id) === `…${text}`)) || text;
}
