import { render } from 'preact';
import { Gate } from './shell/Gate';
import { restoreTheme } from './shell/theme';

restoreTheme();
render(<Gate />, document.getElementById('console')!);
