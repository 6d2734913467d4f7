using Harper.Bench.Transfers;

namespace Harper.Bench.Tpcc;

/// <summary>Loads, runs and checks the workload with psql and pgbench.</summary>
/// <param name="folder">Takes the scripts.</param>
internal sealed class TpccRun(Pgbench pgbench, string folder, int warehouses)
{
    public void Load(IBank bank)
    {
        foreach (var statement in TpccDatabase.Load(warehouses).Prepend(TpccDatabase.Schema))
        {
            var output = pgbench.Ask(bank, statement);
            if (output.Contains("error", StringComparison.OrdinalIgnoreCase)) throw new BenchFailure($"loading failed: {output}");
        }
    }

    public TransferFigures Measure(IBank bank, int clients, int seconds)
    {
        List<string> options = ["--protocol=prepared", $"--scale={warehouses}"];
        foreach (var (name, weight, text) in TpccScripts.All)
        {
            var path = Path.Combine(folder, name + ".sql");
            File.WriteAllText(path, text + "\n");
            options.Add($"--file={path}@{weight}");
        }

        return pgbench.Measure(bank, [.. options], clients, seconds);
    }

    public void CheckConsistency(IBank bank)
    {
        foreach (var (condition, query) in TpccDatabase.ConsistencyChecks)
            if (pgbench.Ask(bank, query) is not "0" and var violations) throw new BenchFailure($"it does not hold that {condition}: {violations}");
    }
}
