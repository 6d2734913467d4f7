# MLflow's steps for PackagedApplicationSpecs: experiments, runs, metrics and the model registry.
import logging
import sys

from mlflow import MlflowClient
from mlflow.entities import Metric, Param

logging.disable(logging.WARNING)
client = MlflowClient("postgresql+psycopg2://", "postgresql+psycopg2://")

if sys.argv[1] == "install":
    print([experiment.name for experiment in client.search_experiments()])
elif sys.argv[1] == "write":
    experiment = client.create_experiment("prices", tags={"team": "shop"})
    client.create_registered_model("forecast")
    for depth in range(1, 6):
        run = client.create_run(experiment, run_name=f"depth {depth}").info.run_id
        client.log_batch(run, [Metric("loss", 1 / (depth + step), step, step) for step in range(10)], [Param("depth", str(depth))])
        client.log_metric(run, "spread", float("nan") if depth == 2 else depth)
        client.set_terminated(run)
        client.create_model_version("forecast", f"models/{depth}", run)
    client.delete_run(run)
    client.set_registered_model_alias("forecast", "best", "4")
else:
    [experiment] = client.search_experiments(filter_string="tags.team = 'shop'")
    for run in client.search_runs([experiment.experiment_id], "metrics.loss < 0.1 and params.depth != '3'", order_by=["metrics.spread DESC"]):
        print(run.info.run_name, sorted(run.data.metrics.items()), len(client.get_metric_history(run.info.run_id, "loss")))
    print([version.version for version in client.search_model_versions("name ILIKE 'FORE%'", order_by=["version_number"])])
    print("best:", client.get_model_version_by_alias("forecast", "best").source)
    client.rename_registered_model("forecast", "outlook")
    print([(model.name, model.aliases) for model in client.search_registered_models()])
print("done")
