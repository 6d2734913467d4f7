namespace Harper.Client;

/// <summary>C# 12, which programs for .NET 8 speak, takes single records only for a parameter that is an array.</summary>
public static class TransactionArrays
{
    public static HarperTransaction Insert<T>(this HarperTransaction transaction, ITable<T> table, params T[] records) where T : class =>
        transaction.Insert(table, records);

    public static HarperTransaction Upsert<T>(this HarperTransaction transaction, ITable<T> table, params T[] records) where T : class =>
        transaction.Upsert(table, records);
}
