-- The lease of the orchestrator's master, and the machines that it has ordered. One row for each cluster.
CREATE TABLE scrimp.orchestrator (
    cluster text PRIMARY KEY,
    -- Grows with each new holder.
    term bigint NOT NULL,
    holder text NOT NULL,
    expires timestamptz NOT NULL,
    -- Grows with each change of the ledger.
    serial bigint NOT NULL DEFAULT 0,
    ledger jsonb NOT NULL DEFAULT '{"machines": []}'
);
