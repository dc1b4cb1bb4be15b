// The least contrast of any text that can be seen with what is behind it (WCAG wants 4.5), and where that is.
const parts = colour => colour.match(/[\d.]+/g).map(Number);
const luminance = colour => {
  const [r, g, b] = parts(colour).slice(0, 3).map(x => (x /= 255) <= .03928 ? x / 12.92 : ((x + .055) / 1.055) ** 2.4);
  return .2126 * r + .7152 * g + .0722 * b;
};
const behind = element => {
  for (; element; element = element.parentElement) {
    const colour = getComputedStyle(element).backgroundColor, [, , , alpha = 1] = parts(colour);
    if (alpha > .5) return colour;
  }
  return 'rgb(255, 255, 255)';
};
const hasText = element => [...element.childNodes].some(n => n.nodeType === 3 && n.data.trim());
return [...document.querySelectorAll('main *, header *')]
  .filter(e => e.getClientRects().length && !e.disabled && hasText(e))
  .map(e => {
    const text = luminance(getComputedStyle(e).color), back = luminance(behind(e));
    const ratio = (Math.max(text, back) + .05) / (Math.min(text, back) + .05);
    return [ratio, `${e.tagName}.${e.className} ${e.textContent.slice(0, 30)}`];
  })
  .sort((x, y) => x[0] - y[0])[0];
