import { Bell, Blocks, Database, ListChecks, ListTree, type LucideIcon, Radio, ScrollText, ShieldCheck, SquareCode, Waypoints } from 'lucide-preact';
import type { FunctionComponent } from 'preact';
import { AddNode } from '../cluster/AddNode';
import { ClusterPage } from '../cluster/ClusterPage';
import { DataPage } from '../data/DataPage';
import { type Access, mayCall } from '../node/access';
import { Actors } from '../pages/Actors';
import { Alarms } from '../pages/Alarms';
import { Applications } from '../pages/Applications';
import { Certificates } from '../pages/Certificates';
import { Jobs } from '../pages/Jobs';
import { Logs } from '../pages/Logs';
import { Mqtt } from '../pages/Mqtt';
import { Sql } from '../pages/Sql';

/** `needs` is the operation without which a page is of no use. A page without an icon is not in the menu. */
interface PageEntry { path: string; title: string; needs: string; View: FunctionComponent; Icon?: LucideIcon }

const pages: PageEntry[] = [
  { path: 'cluster', title: 'Cluster', needs: 'cluster_overview', View: ClusterPage, Icon: Waypoints },
  { path: 'data', title: 'Data', needs: 'describe_all', View: DataPage, Icon: Database },
  { path: 'sql', title: 'SQL', needs: 'sql', View: Sql, Icon: SquareCode },
  { path: 'applications', title: 'Applications', needs: 'component_status', View: Applications, Icon: Blocks },
  { path: 'mqtt', title: 'MQTT', needs: 'get_metrics', View: Mqtt, Icon: Radio },
  { path: 'jobs', title: 'Copies and jobs', needs: 'search_jobs_by_start_date', View: Jobs, Icon: ListChecks },
  { path: 'actors', title: 'Actors', needs: 'cluster_overview', View: Actors, Icon: ListTree },
  { path: 'certificates', title: 'Certificates', needs: 'list_certificates', View: Certificates, Icon: ShieldCheck },
  { path: 'alarms', title: 'Alarms', needs: 'get_quarantine', View: Alarms, Icon: Bell },
  { path: 'logs', title: 'Logs', needs: 'read_log', View: Logs, Icon: ScrollText },
  { path: 'add-node', title: 'Add a node', needs: 'cluster_overview', View: AddNode },
];

export const pagesFor = (access: Access) => pages.filter(page => mayCall(access, page.needs));
