// Our styles come last, so that they win over those of the theme.
import theme from 'vitepress/theme';
import './style.css';

export default theme;
