using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>What a query needs beyond the records of its own table, for one caller and as of one moment.</summary>
public interface IQueryScope
{
    /// <summary>The caller has read a table under a rule by row, so an estimate might tell it of rows that are not its own.</summary>
    internal bool HidesRows => false;

    /// <summary>A table that is related to the one that is searched.</summary>
    /// <exception cref="Operations.OperationError">403: the caller may not read the table. 404: the table does not exist.</exception>
    TableDefinition Table(DatabaseName database, TableName table);

    /// <summary>The related table; null where <see cref="Table"/> would throw.</summary>
    TableDefinition? Find(DatabaseName database, TableName table);

    /// <summary>Whether the caller may see an attribute.</summary>
    bool MayRead(DatabaseName database, TableDefinition table, string attribute);

    /// <exception cref="Operations.OperationError">403: the caller may not read the attribute. The records that a search finds would reveal its
    /// value.</exception>
    void CheckReadable(DatabaseName database, TableDefinition table, string attribute);

    /// <summary>The database as of the moment at which the request first read it.</summary>
    IReadView View(DatabaseName database);

    /// <summary>The same without the caller's rules by row, for stamps and types. No record of it may reach the caller untested.</summary>
    internal IReadView ViewWithHiddenRows(DatabaseName database) => View(database);

    /// <summary>Called for each related record that is read. Throws if the request has taken too long or its client has gone.</summary>
    void Tick();

    /// <summary>The encoded value of a computed attribute.</summary>
    ReadOnlyMemory<byte> Compute(TableDefinition table, DerivedAttribute attribute, in EncodedRecord record);

    /// <summary>The same in the form of the attribute's declared type, in which queries compare it.</summary>
    internal ReadOnlyMemory<byte> ComputeDeclared(TableDefinition table, DerivedAttribute attribute, in EncodedRecord record) =>
        DeclaredForm.Of(Compute(table, attribute, record), attribute);
}
