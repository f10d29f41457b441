// Asks before the user leaves a page whose input has not been saved.
import { ask } from './changes.js';
import { useEvent } from './ui.js';

let hasUnsavedInput = false;

/**
 * Tells whether the page has input that would be lost.
 *
 * @param {boolean} isChanged
 * @returns {() => void} lets the page be left without a question, once it has saved
 */
export function useUnsavedInput(isChanged) {
  const release = () => {
    hasUnsavedInput = false;
  };
  preactHooks.useLayoutEffect(() => {
    hasUnsavedInput = isChanged;
    return release;
  }, [isChanged]);
  useEvent('beforeunload', event => hasUnsavedInput && event.preventDefault());
  return release;
}

/**
 * Calls leave, after a question if input would be lost.
 *
 * @param {() => void} leave
 */
export function confirmLeaving(leave) {
  if (!hasUnsavedInput) return leave();
  return ask({
    title: 'Discard your changes?',
    text: 'They have not been saved.',
    action: 'Discard',
    danger: true,
    async act() {
      hasUnsavedInput = false;
      leave();
    },
  });
}

/**
 * Returns whether a change of the address may take effect. It cannot be cancelled, so the old address is put back on
 * top of the new one until the user has answered.
 *
 * @param {HashChangeEvent} event
 */
export function mayFollow({ oldURL }) {
  if (!hasUnsavedInput || !oldURL) return true;
  history.pushState(null, '', oldURL);
  confirmLeaving(() => history.back());
  return false;
}
