import {
  Archive, Bell, Blocks, Database, GitMerge, ListChecks, ListTree, type LucideIcon, Radio, Rocket, ScrollText, ShieldCheck, SquareCode, Users, Waypoints,
} from 'lucide-preact';
import type { FunctionComponent } from 'preact';
import { Applications } from '../applications/Applications';
import { BucketPage } from '../bucket/BucketPage';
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
import { Start } from '../pages/Start';
import { SqlPage } from '../sql/SqlPage';
import { UsersPage } from '../users/UsersPage';

/** `needs` is the operation without which a page is of no use. A page without an icon is not in the menu, which marks the page `under` for it. */
interface PageEntry { path: string; title: string; needs: string; View: FunctionComponent; Icon?: LucideIcon; under?: string }

const pages: PageEntry[] = [
  { path: 'start', title: 'Get started', needs: 'cluster_overview', View: Start, Icon: Rocket },
  { path: 'cluster', title: 'Cluster', needs: 'cluster_overview', View: ClusterPage, Icon: Waypoints },
  { path: 'data', title: 'Data', needs: 'describe_all', View: DataPage, Icon: Database },
  { path: 'sql', title: 'SQL', needs: 'sql', View: SqlPage, Icon: SquareCode },
  { path: 'applications', title: 'Applications', needs: 'component_status', View: Applications, Icon: Blocks },
  { path: 'users', title: 'Users and roles', needs: 'list_users', View: UsersPage, Icon: Users },
  { path: 'mqtt', title: 'MQTT', needs: 'get_metrics', View: Mqtt, Icon: Radio },
  { path: 'jobs', title: 'Copies and jobs', needs: 'search_jobs_by_start_date', View: Jobs, Icon: ListChecks },
  { path: 'actors', title: 'Actors', needs: 'cluster_overview', View: Actors, Icon: ListTree },
  { path: 'certificates', title: 'Certificates', needs: 'list_certificates', View: Certificates, Icon: ShieldCheck },
  { path: 'conflicts', title: 'Conflicts', needs: 'get_conflicts', View: Conflicts, Icon: GitMerge },
  { path: 'bucket', title: 'Bucket', needs: 'bucket_status', View: BucketPage, Icon: Archive },
  { path: 'alarms', title: 'Alarms', needs: 'get_quarantine', View: Alarms, Icon: Bell },
  { path: 'logs', title: 'Logs', needs: 'read_log', View: Logs, Icon: ScrollText },
  { path: 'add-node', title: 'Add a node', needs: 'cluster_overview', View: AddNode, under: 'cluster' },
  { path: 'import', title: 'Import a file', needs: 'import_upload', View: ImportPage, under: 'data' },
];

export const pagesFor = (access: Access) => pages.filter(page => mayCall(access, page.needs));
