// @ts-check
// The caption of every chart shows the values of the moment under the pointer.

const clock = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit' });

/** @param {PointerEvent} event */
function showValues(event) {
  const section = document.getElementById('usage');
  if (!section || !(event.target instanceof Element)) return;
  const box = event.target.closest('#usage svg')?.getBoundingClientRect();
  for (const figure of section.querySelectorAll('figure')) {
    const caption = /** @type {Element} */ (figure.querySelector('figcaption span'));
    const text = box ? textAt(section, figure, (event.clientX - box.left) / box.width) : figure.dataset.summary ?? '';
    if (caption.textContent !== text) caption.textContent = text;
  }
}

/**
 * @param {HTMLElement} section
 * @param {HTMLElement} figure
 * @param {number} position From 0 at the left edge to 1 at the right one.
 */
function textAt(section, figure, position) {
  const texts = (figure.dataset.texts ?? '').split('|');
  const column = Math.max(0, Math.min(texts.length - 1, Math.floor(position * texts.length)));
  const time = Number(section.dataset.from) + column * Number(section.dataset.step);
  return `${clock.format(time)}: ${texts[column] || 'no data'}`;
}

document.addEventListener('pointermove', showValues);
document.addEventListener('pointerdown', showValues);
