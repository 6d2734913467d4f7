using Harper.Tests.Model.Real;

namespace Harper.Tests.Model.Roads;

/// <summary>The name of a <see cref="Road"/>, which steps can keep while nodes come and go.</summary>
internal enum Via { Operations, Rest, Sql, JavaScript, Client, GraphQl, Postgres }

internal static class Vias
{
    public static readonly Via[] All = Enum.GetValues<Via>();

    public static Road To(this Via via, RealNode node, long start) => via switch
    {
        Via.Operations => new OperationsRoad(node, start),
        Via.Rest => new RestRoad(node, start),
        Via.Sql => new SqlRoad(node, start),
        Via.Postgres => new PostgresRoad(node, start),
        Via.JavaScript => new ScriptRoad(node, start),
        Via.GraphQl => new GraphQlRoad(node, start),
        _ => new ClientRoad(node, start),
    };

    /// <summary>The roads that can do something. What a road can express does not depend on its node.</summary>
    public static Via[] That(Func<Road, bool> can) => [.. All.Where(via => can(via.To(null!, 0)))];
}
