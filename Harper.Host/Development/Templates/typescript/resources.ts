import { Resource, tables, type User } from 'harper';

interface Counted {
  count: number;
  message: string;
}

// An exported class answers under its name: GET /Summary.
export class Summary extends Resource {
  // Without this method only super_users may ask.
  allowRead(user?: User): boolean {
    return user !== undefined;
  }

  async get(): Promise<Counted> {
    const { recordCount } = await tables.TABLE_NAME.getRecordCount();
    console.log('Counted', recordCount);
    return { count: recordCount, message: `Records in the table: ${recordCount}.` };
  }
}
