const key = 'harper.theme';
const ofSystem = () => (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');

export function restoreTheme() {
  document.documentElement.style.colorScheme = localStorage.getItem(key) ?? '';
}

/** A switch back to the theme of the system follows the system again. */
export function switchTheme() {
  const next = (localStorage.getItem(key) ?? ofSystem()) === 'dark' ? 'light' : 'dark';
  if (next === ofSystem()) localStorage.removeItem(key);
  else localStorage.setItem(key, next);
  restoreTheme();
}
