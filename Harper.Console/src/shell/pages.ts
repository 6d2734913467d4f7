import {
  Archive, Bell, Blocks, Cable, Contact, Database, GitMerge, ListChecks, ListTree, type LucideIcon, Radio, Rocket, ScrollText, ShieldCheck, SquareCode,
  Timer, TriangleAlert, Users, Waypoints,
} from 'lucide-preact';
import type { FunctionComponent } from 'preact';
import { Applications } from '../applications/Applications';
import { BackupsPage } from '../backups/BackupsPage';
import { AddNode } from '../cluster/AddNode';
import { ClusterPage } from '../cluster/ClusterPage';
import { DataPage } from '../data/DataPage';
import { ImportPage } from '../loading/ImportPage';
import { type Access, mayCall } from '../node/access';
import { Actors } from '../pages/Actors';
import { Alarms } from '../pages/Alarms';
import { Certificates } from '../pages/Certificates';
import { Conflicts } from '../pages/Conflicts';
import { Jobs } from '../pages/Jobs';
import { Logs } from '../pages/Logs';
import { Mqtt } from '../pages/Mqtt';
import { Sessions } from '../pages/Sessions';
import { Start } from '../pages/Start';
import { Violations } from '../pages/Violations';
import { SqlPage } from '../sql/SqlPage';
import { StatementsPage } from '../sql/StatementsPage';
import { PeoplePage } from '../users/PeoplePage';
import { UsersPage } from '../users/UsersPage';

export const groups = ['Build', 'Operate'] as const;

interface PageEntry {
  path: string;
  title: string;
  /** The page is of no use without one of these operations. */
  needs: string[];
  View: FunctionComponent;
  /** Its place in the menu, or the path of the page that the menu marks for it. */
  menu: { group: (typeof groups)[number]; Icon: LucideIcon } | { under: string };
}

const build = (Icon: LucideIcon) => ({ group: 'Build', Icon }) as const;
const operate = (Icon: LucideIcon) => ({ group: 'Operate', Icon }) as const;

// A path stays when its title changes, because people have bookmarked it.
const pages: PageEntry[] = [
  { path: 'start', title: 'Get started', needs: ['cluster_overview'], View: Start, menu: build(Rocket) },
  { path: 'data', title: 'Data', needs: ['describe_all'], View: DataPage, menu: build(Database) },
  { path: 'sql', title: 'SQL', needs: ['sql'], View: SqlPage, menu: build(SquareCode) },
  { path: 'applications', title: 'Applications', needs: ['component_status'], View: Applications, menu: build(Blocks) },
  { path: 'people', title: 'People', needs: ['list_people'], View: PeoplePage, menu: build(Contact) },
  { path: 'users', title: 'Users and roles', needs: ['list_users'], View: UsersPage, menu: build(Users) },
  { path: 'cluster', title: 'Cluster', needs: ['cluster_overview'], View: ClusterPage, menu: operate(Waypoints) },
  { path: 'alarms', title: 'Alarms', needs: ['get_quarantine'], View: Alarms, menu: operate(Bell) },
  { path: 'bucket', title: 'Backups', needs: ['bucket_status', 'create_backup'], View: BackupsPage, menu: operate(Archive) },
  { path: 'jobs', title: 'Jobs', needs: ['search_jobs_by_start_date'], View: Jobs, menu: operate(ListChecks) },
  { path: 'sessions', title: 'Sessions and locks', needs: ['list_sessions'], View: Sessions, menu: operate(Cable) },
  { path: 'statements', title: 'Statements', needs: ['sql'], View: StatementsPage, menu: operate(Timer) },
  { path: 'conflicts', title: 'Write conflicts', needs: ['get_conflicts'], View: Conflicts, menu: operate(GitMerge) },
  { path: 'violations', title: 'Constraint violations', needs: ['get_constraint_violations'], View: Violations, menu: operate(TriangleAlert) },
  { path: 'certificates', title: 'Certificates', needs: ['list_certificates'], View: Certificates, menu: operate(ShieldCheck) },
  { path: 'mqtt', title: 'MQTT clients', needs: ['get_metrics'], View: Mqtt, menu: operate(Radio) },
  { path: 'logs', title: 'Logs', needs: ['read_log'], View: Logs, menu: operate(ScrollText) },
  { path: 'actors', title: 'Node internals', needs: ['cluster_overview'], View: Actors, menu: operate(ListTree) },
  { path: 'add-node', title: 'Add a node', needs: ['cluster_overview'], View: AddNode, menu: { under: 'cluster' } },
  { path: 'import', title: 'Import a file', needs: ['import_upload'], View: ImportPage, menu: { under: 'data' } },
];

export const pagesFor = (access: Access) => pages.filter(page => page.needs.some(operation => mayCall(access, operation)));
