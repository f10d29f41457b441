-- All that the role of the load balancers may do. Runs after the migrations, each time.
GRANT USAGE ON SCHEMA scrimp TO :role;
GRANT SELECT ON scrimp.migrations, scrimp.changes TO :role;
GRANT EXECUTE ON FUNCTION scrimp.save TO :role;
GRANT SELECT, INSERT, UPDATE ON scrimp.orchestrator TO :role;
