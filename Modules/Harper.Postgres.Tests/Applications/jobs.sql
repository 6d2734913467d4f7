-- What the jobs of JobQueueSpecs write.
CREATE TABLE finished (number int PRIMARY KEY, node text NOT NULL, runs int NOT NULL DEFAULT 1, at timestamptz NOT NULL DEFAULT now());

CREATE FUNCTION record_run(int, text) RETURNS int LANGUAGE sql AS $$
  INSERT INTO finished VALUES ($1, $2) ON CONFLICT (number) DO UPDATE SET runs = finished.runs + 1 RETURNING runs
$$;

-- The first jobs wait for this, so that the workers that start first leave jobs for the others.
CREATE FUNCTION all_nodes_work() RETURNS boolean LANGUAGE sql AS 'SELECT count(DISTINCT node) = 3 FROM finished';
