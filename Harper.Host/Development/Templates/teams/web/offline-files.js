// What worker.js stores, so that the page opens without a network.
self.offline = {
  // Every file that the page needs besides index.html. If one of them is missing, nothing is stored.
  files: [
    'style.css', 'teams.css', 'page.js', 'dom.js', 'messages.js', 'harper/index.js', 'harper/offline.js',
    'manifest.webmanifest', 'icon-192.png',
  ],
  // A text that is in index.html, and not in the error or maintenance page of a proxy.
  marker: 'src="page.js"',
};
