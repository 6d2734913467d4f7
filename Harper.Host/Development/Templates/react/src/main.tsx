import { PasswordLogin } from '@harper-for-dotnet/client';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { App } from './App';
import { describeError } from './messages';
import './style.css';
import './teams.css';

// Browsers allow a service worker only with https or on this machine.
if (import.meta.env.PROD) navigator.serviceWorker?.register('worker.js').catch(() => undefined);

const root = createRoot(document.getElementById('root')!);
PasswordLogin.of().then(
  (login) => root.render(<StrictMode><App login={login} /></StrictMode>),
  (error: Error) => root.render(<p id="problem" role="alert">{describeError(error)}</p>),
);
