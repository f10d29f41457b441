-- The shared configuration. People write scrimp.documents; load balancers read scrimp.changes.

CREATE TABLE scrimp.documents (
    kind    text  NOT NULL CONSTRAINT kind_is_lower_case_letters_or_hyphens CHECK (kind ~ '^[a-z-]{1,32}$'),
    name    text  NOT NULL CONSTRAINT name_is_letters_digits_dots_or_hyphens CHECK (name ~ '^[A-Za-z0-9._-]{1,128}$'),
    content jsonb NOT NULL CONSTRAINT content_is_a_json_object CHECK (jsonb_typeof(content) = 'object'),
    size    integer GENERATED ALWAYS AS (length(content::text)) STORED,
    PRIMARY KEY (kind, name)
);

CREATE TABLE scrimp.changes (
    serial        bigint      PRIMARY KEY,
    -- In a function that gets session_user, all texts have the collation "C". With another one, the index would not fit.
    kind          text        NOT NULL COLLATE "C",
    name          text        NOT NULL COLLATE "C",
    revision      text        NOT NULL,
    number        bigint      NOT NULL,
    parents       text[]      NOT NULL,
    -- Text, because the id of a revision depends on every character. Null if the document was deleted.
    content       text,
    author        text        NOT NULL,
    changed_at    timestamptz NOT NULL,
    comment       text        NOT NULL,
    database_user text        NOT NULL DEFAULT session_user
);
-- Queries for one document order by number first. By serial alone, the planner may walk through the whole log.
CREATE INDEX ON scrimp.changes (kind, name, number, serial);

-- Every writer updates this one row first and holds it until it commits. So changes become visible in the order of
-- their serials, which a sequence does not promise.
CREATE TABLE scrimp.write_lock (writes bigint NOT NULL);
INSERT INTO scrimp.write_lock VALUES (0);

-- One value of a revision for its id, as io.scrimplb.app.store.Revision writes it.
CREATE FUNCTION scrimp.id_part(value text) RETURNS bytea LANGUAGE sql STABLE AS $$
    SELECT int4send(length(convert_to(value, 'UTF8'))) || convert_to(value, 'UTF8')
$$;

-- Adds a revision to the log, unless the document has this content already. The caller holds the write lock.
CREATE FUNCTION scrimp.log_change(of_kind text, of_name text, new_content text, who text, why text) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    latest   scrimp.changes;
    made_at  timestamptz := date_trunc('milliseconds', clock_timestamp());
    replaces text[];
    counted  bigint;
BEGIN
    SELECT * INTO latest FROM scrimp.changes WHERE kind = of_kind AND name = of_name
        ORDER BY number DESC, serial DESC LIMIT 1;
    IF latest.content::jsonb IS NOT DISTINCT FROM new_content::jsonb THEN
        RETURN;
    END IF;
    IF length(new_content) > 24576 THEN
        RAISE program_limit_exceeded USING MESSAGE = format(
            '%s/%s has %s characters without white space; 24576 are allowed', of_kind, of_name, length(new_content));
    END IF;
    replaces := array_remove(ARRAY[latest.revision], NULL);
    counted := coalesce(latest.number, 0) + 1;
    who := left(who, 100);
    why := left(why, 500);
    INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment)
    VALUES (
        coalesce((SELECT serial FROM scrimp.changes ORDER BY serial DESC LIMIT 1), 0) + 1,
        of_kind,
        of_name,
        left(encode(sha256(
            scrimp.id_part(of_kind || '/' || of_name)
            || scrimp.id_part(counted::text)
            || scrimp.id_part(array_to_string(replaces, ','))
            || scrimp.id_part(CASE WHEN new_content IS NULL THEN 'deleted' ELSE 'content' END)
            || scrimp.id_part(coalesce(new_content, ''))
            || scrimp.id_part(who)
            || scrimp.id_part((extract(epoch FROM made_at) * 1000)::bigint::text)
            || scrimp.id_part(why)), 'hex'), 32),
        counted, replaces, new_content, who, made_at, why);
    -- It only says "look now". Equal notifications of one transaction arrive as one.
    PERFORM pg_notify('scrimp_changes', '');
END
$$;

CREATE FUNCTION scrimp.take_write_lock() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    UPDATE scrimp.write_lock SET writes = writes + 1;
    RETURN NULL;
END
$$;

-- Without sequential scans: the plans are made while the log may be empty, and one statement may add many rows.
CREATE FUNCTION scrimp.capture() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off
SET jit = off SET standard_conforming_strings = on AS $$
DECLARE
    why text := coalesce(current_setting('scrimp.comment', true), '');
BEGIN
    IF TG_OP = 'TRUNCATE' THEN
        PERFORM scrimp.log_change(kind, name, NULL, session_user, why) FROM scrimp.documents;
        RETURN NULL;
    END IF;
    IF TG_OP = 'DELETE' OR (TG_OP = 'UPDATE' AND (OLD.kind, OLD.name) <> (NEW.kind, NEW.name)) THEN
        PERFORM scrimp.log_change(OLD.kind, OLD.name, NULL, session_user, why);
    END IF;
    IF TG_OP <> 'DELETE' THEN
        -- Removes the white space outside of strings.
        PERFORM scrimp.log_change(
            NEW.kind, NEW.name, regexp_replace(NEW.content::text, '("(?:[^"\\]|\\.)*")| ', '\1', 'g'), session_user, why);
    END IF;
    RETURN NULL;
END
$$;

-- Every load balancer holds all documents in memory.
CREATE FUNCTION scrimp.check_limits() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF (SELECT count(*) > 20000 OR sum(size) > 8000000 FROM scrimp.documents) THEN
        RAISE program_limit_exceeded USING MESSAGE =
            '20000 documents with 8000000 characters in total are allowed; delete some first';
    END IF;
    RETURN NULL;
END
$$;

-- Triggers of one event run in the order of their names.
CREATE TRIGGER a_take_write_lock BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON scrimp.documents
    FOR EACH STATEMENT EXECUTE FUNCTION scrimp.take_write_lock();
CREATE TRIGGER capture_truncate BEFORE TRUNCATE ON scrimp.documents
    FOR EACH STATEMENT EXECUTE FUNCTION scrimp.capture();
CREATE TRIGGER capture AFTER INSERT OR UPDATE OR DELETE ON scrimp.documents
    FOR EACH ROW EXECUTE FUNCTION scrimp.capture();
CREATE TRIGGER check_limits AFTER INSERT OR UPDATE ON scrimp.documents
    FOR EACH STATEMENT EXECUTE FUNCTION scrimp.check_limits();

-- Makes a row equal to its latest change, so the trigger has nothing to add.
CREATE FUNCTION scrimp.put_document(of_kind text, of_name text, new_content text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF new_content IS NULL THEN
        DELETE FROM scrimp.documents WHERE kind = of_kind AND name = of_name;
    ELSE
        INSERT INTO scrimp.documents VALUES (of_kind, of_name, new_content::jsonb)
        ON CONFLICT (kind, name) DO UPDATE SET content = excluded.content;
    END IF;
END
$$;

-- How load balancers write. Returns the latest change of the document, or no row if the document was changed after
-- the serial "seen".
CREATE FUNCTION scrimp.save(of_kind text, of_name text, new_content text, who text, why text, seen bigint)
RETURNS SETOF scrimp.changes LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    UPDATE scrimp.write_lock SET writes = writes + 1;
    IF EXISTS (SELECT FROM scrimp.changes WHERE kind = of_kind AND name = of_name AND serial > seen) THEN
        RETURN;
    END IF;
    PERFORM scrimp.log_change(of_kind, of_name, new_content, who, why);
    PERFORM scrimp.put_document(of_kind, of_name, new_content);
    RETURN QUERY SELECT * FROM scrimp.changes WHERE kind = of_kind AND name = of_name
        ORDER BY number DESC, serial DESC LIMIT 1;
END
$$;

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA scrimp FROM PUBLIC;
