import { Resource, tables } from 'harper';

// An exported class answers under its name: GET /Summary.
export class Summary extends Resource {
  // Without this method only super_users may ask.
  allowRead(user) {
    return user !== undefined;
  }

  async get() {
    const { recordCount } = await tables.TABLE_NAME.getRecordCount();
    console.log('Counted', recordCount);
    return { count: recordCount, message: `Records in the table: ${recordCount}.` };
  }
}
