--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: scrimp; Type: SCHEMA; Schema: -; Owner: scrimp_owner
--

CREATE SCHEMA scrimp;


ALTER SCHEMA scrimp OWNER TO scrimp_owner;

--
-- Name: capture(); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.capture() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET standard_conforming_strings TO 'on'
    AS $$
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


ALTER FUNCTION scrimp.capture() OWNER TO scrimp_owner;

--
-- Name: check_limits(); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.check_limits() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    IF (SELECT count(*) > 20000 OR sum(size) > 8000000 FROM scrimp.documents) THEN
        RAISE program_limit_exceeded USING MESSAGE =
            '20000 documents with 8000000 characters in total are allowed; delete some first';
    END IF;
    RETURN NULL;
END
$$;


ALTER FUNCTION scrimp.check_limits() OWNER TO scrimp_owner;

--
-- Name: id_part(text); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.id_part(value text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
    SELECT int4send(length(convert_to(value, 'UTF8'))) || convert_to(value, 'UTF8')
$$;


ALTER FUNCTION scrimp.id_part(value text) OWNER TO scrimp_owner;

--
-- Name: log_change(text, text, text, text, text); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.log_change(of_kind text, of_name text, new_content text, who text, why text) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    latest   scrimp.changes;
    made_at  timestamptz := date_trunc('milliseconds', clock_timestamp());
    replaces text[];
    counted  bigint;
BEGIN
    SELECT * INTO latest FROM scrimp.changes WHERE kind = of_kind AND name = of_name ORDER BY serial DESC LIMIT 1;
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


ALTER FUNCTION scrimp.log_change(of_kind text, of_name text, new_content text, who text, why text) OWNER TO scrimp_owner;

--
-- Name: put_document(text, text, text); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.put_document(of_kind text, of_name text, new_content text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF new_content IS NULL THEN
        DELETE FROM scrimp.documents WHERE kind = of_kind AND name = of_name;
    ELSE
        INSERT INTO scrimp.documents VALUES (of_kind, of_name, new_content::jsonb)
        ON CONFLICT (kind, name) DO UPDATE SET content = excluded.content;
    END IF;
END
$$;


ALTER FUNCTION scrimp.put_document(of_kind text, of_name text, new_content text) OWNER TO scrimp_owner;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: changes; Type: TABLE; Schema: scrimp; Owner: scrimp_owner
--

CREATE TABLE scrimp.changes (
    serial bigint NOT NULL,
    kind text NOT NULL,
    name text NOT NULL,
    revision text NOT NULL,
    number bigint NOT NULL,
    parents text[] NOT NULL,
    content text,
    author text NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    comment text NOT NULL,
    database_user text DEFAULT SESSION_USER NOT NULL
);


ALTER TABLE scrimp.changes OWNER TO scrimp_owner;

--
-- Name: save(text, text, text, text, text, bigint); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.save(of_kind text, of_name text, new_content text, who text, why text, seen bigint) RETURNS SETOF scrimp.changes
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    UPDATE scrimp.write_lock SET writes = writes + 1;
    IF EXISTS (SELECT FROM scrimp.changes WHERE kind = of_kind AND name = of_name AND serial > seen) THEN
        RETURN;
    END IF;
    PERFORM scrimp.log_change(of_kind, of_name, new_content, who, why);
    PERFORM scrimp.put_document(of_kind, of_name, new_content);
    RETURN QUERY SELECT * FROM scrimp.changes WHERE kind = of_kind AND name = of_name ORDER BY serial DESC LIMIT 1;
END
$$;


ALTER FUNCTION scrimp.save(of_kind text, of_name text, new_content text, who text, why text, seen bigint) OWNER TO scrimp_owner;

--
-- Name: take_write_lock(); Type: FUNCTION; Schema: scrimp; Owner: scrimp_owner
--

CREATE FUNCTION scrimp.take_write_lock() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
    UPDATE scrimp.write_lock SET writes = writes + 1;
    RETURN NULL;
END
$$;


ALTER FUNCTION scrimp.take_write_lock() OWNER TO scrimp_owner;

--
-- Name: documents; Type: TABLE; Schema: scrimp; Owner: scrimp_owner
--

CREATE TABLE scrimp.documents (
    kind text NOT NULL,
    name text NOT NULL,
    content jsonb NOT NULL,
    size integer GENERATED ALWAYS AS (length((content)::text)) STORED,
    CONSTRAINT content_is_a_json_object CHECK ((jsonb_typeof(content) = 'object'::text)),
    CONSTRAINT kind_is_lower_case_letters_or_hyphens CHECK ((kind ~ '^[a-z-]{1,32}$'::text)),
    CONSTRAINT name_is_letters_digits_dots_or_hyphens CHECK ((name ~ '^[A-Za-z0-9._-]{1,128}$'::text))
);


ALTER TABLE scrimp.documents OWNER TO scrimp_owner;

--
-- Name: migrations; Type: TABLE; Schema: scrimp; Owner: scrimp_owner
--

CREATE TABLE scrimp.migrations (
    version integer NOT NULL,
    applied_at timestamp with time zone DEFAULT now() NOT NULL
);


ALTER TABLE scrimp.migrations OWNER TO scrimp_owner;

--
-- Name: write_lock; Type: TABLE; Schema: scrimp; Owner: scrimp_owner
--

CREATE TABLE scrimp.write_lock (
    writes bigint NOT NULL
);


ALTER TABLE scrimp.write_lock OWNER TO scrimp_owner;

--
-- Data for Name: changes; Type: TABLE DATA; Schema: scrimp; Owner: scrimp_owner
--

INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (1, 'applications', 'by-sql', '4cb2e783bf55aa56626b5afc7cd8685c', 1, '{}', '{"max-in-flight":50}', 'alice', '2027-01-05 17:23:12.199+00', 'written with SQL', 'alice');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (2, 'applications', 'gone', '74d34d2151e1c7b22cd6d7578f01d6b7', 1, '{}', '{"max-in-flight":10}', 'admin', '2027-01-05 17:23:12.535+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (3, 'applications', 'gone', 'e9d338d050e7766d04389b3e6eca1be4', 2, '{74d34d2151e1c7b22cd6d7578f01d6b7}', NULL, 'admin', '2027-01-05 17:23:12.588+00', 'no longer needed', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (4, 'applications', 'notice', 'f00297f138cdb40b2b176ec17859125a', 1, '{}', '{"max-in-flight":200}', 'admin', '2027-01-05 17:23:12.633+00', 'launch day', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (5, 'applications', 'notice', 'f2172eca387ab235487b16b5af6a5b7e', 2, '{f00297f138cdb40b2b176ec17859125a}', '{"max-in-flight":300,"sticky":true}', 'admin', '2027-01-05 17:23:12.704+00', 'Grüße', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (6, 'applications', 'notice', '9b42c5cbfc35c5842f9cc8e38485e3ce', 3, '{f2172eca387ab235487b16b5af6a5b7e}', '{"max-in-flight":200}', 'admin', '2027-01-05 17:23:12.777+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (7, 'applications', 'works', 'a2c819d73b99fc3aa6cec68b2970be2c', 1, '{}', '{"maintenance":{"message":"We are back at 18:00."}}', 'admin', '2027-01-05 17:23:12.82+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (8, 'applications', 'staff', '8bf47e2c7b860fa0b1081bb317634544', 1, '{}', '{"filters":[{"allow":["192.0.2.0/24"]}]}', 'admin', '2027-01-05 17:23:12.894+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (9, 'defaults', 'applications', 'a0613f79e47747dcefd68f800ea44902', 1, '{}', '{"queue-timeout":"10s"}', 'admin', '2027-01-05 17:23:12.954+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (10, 'members', 'spare', 'b6fa61209fed26ddb51a3e56f3553ee4', 1, '{}', '{"state":"draining"}', 'admin', '2027-01-05 17:23:13.004+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (11, 'static-backends', 'works', '2ca344061da03062977c74e41026c296', 1, '{}', '{"addresses":["127.0.0.1:19081"],"domains":["works.example.com"]}', 'admin', '2027-01-05 17:23:13.261+00', '', 'scrimp');
INSERT INTO scrimp.changes (serial, kind, name, revision, number, parents, content, author, changed_at, comment, database_user) VALUES (12, 'static-backends', 'staff', '9aa413be5f518e0b3dd54ca4ba31ba79', 1, '{}', '{"addresses":["127.0.0.1:19081"],"domains":["staff.example.com"]}', 'admin', '2027-01-05 17:23:13.328+00', '', 'scrimp');


--
-- Data for Name: documents; Type: TABLE DATA; Schema: scrimp; Owner: scrimp_owner
--

INSERT INTO scrimp.documents (kind, name, content) VALUES ('applications', 'by-sql', '{"max-in-flight": 50}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('applications', 'notice', '{"max-in-flight": 200}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('applications', 'works', '{"maintenance": {"message": "We are back at 18:00."}}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('applications', 'staff', '{"filters": [{"allow": ["192.0.2.0/24"]}]}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('defaults', 'applications', '{"queue-timeout": "10s"}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('members', 'spare', '{"state": "draining"}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('static-backends', 'works', '{"domains": ["works.example.com"], "addresses": ["127.0.0.1:19081"]}');
INSERT INTO scrimp.documents (kind, name, content) VALUES ('static-backends', 'staff', '{"domains": ["staff.example.com"], "addresses": ["127.0.0.1:19081"]}');


--
-- Data for Name: migrations; Type: TABLE DATA; Schema: scrimp; Owner: scrimp_owner
--

INSERT INTO scrimp.migrations (version, applied_at) VALUES (1, '2027-01-05 17:23:05.628245+00');


--
-- Data for Name: write_lock; Type: TABLE DATA; Schema: scrimp; Owner: scrimp_owner
--

INSERT INTO scrimp.write_lock (writes) VALUES (33);


--
-- Name: changes changes_pkey; Type: CONSTRAINT; Schema: scrimp; Owner: scrimp_owner
--

ALTER TABLE ONLY scrimp.changes
    ADD CONSTRAINT changes_pkey PRIMARY KEY (serial);


--
-- Name: documents documents_pkey; Type: CONSTRAINT; Schema: scrimp; Owner: scrimp_owner
--

ALTER TABLE ONLY scrimp.documents
    ADD CONSTRAINT documents_pkey PRIMARY KEY (kind, name);


--
-- Name: migrations migrations_pkey; Type: CONSTRAINT; Schema: scrimp; Owner: scrimp_owner
--

ALTER TABLE ONLY scrimp.migrations
    ADD CONSTRAINT migrations_pkey PRIMARY KEY (version);


--
-- Name: changes_kind_name_serial_idx; Type: INDEX; Schema: scrimp; Owner: scrimp_owner
--

CREATE INDEX changes_kind_name_serial_idx ON scrimp.changes USING btree (kind, name, serial);


--
-- Name: documents a_take_write_lock; Type: TRIGGER; Schema: scrimp; Owner: scrimp_owner
--

CREATE TRIGGER a_take_write_lock BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON scrimp.documents FOR EACH STATEMENT EXECUTE FUNCTION scrimp.take_write_lock();


--
-- Name: documents capture; Type: TRIGGER; Schema: scrimp; Owner: scrimp_owner
--

CREATE TRIGGER capture AFTER INSERT OR DELETE OR UPDATE ON scrimp.documents FOR EACH ROW EXECUTE FUNCTION scrimp.capture();


--
-- Name: documents capture_truncate; Type: TRIGGER; Schema: scrimp; Owner: scrimp_owner
--

CREATE TRIGGER capture_truncate BEFORE TRUNCATE ON scrimp.documents FOR EACH STATEMENT EXECUTE FUNCTION scrimp.capture();


--
-- Name: documents check_limits; Type: TRIGGER; Schema: scrimp; Owner: scrimp_owner
--

CREATE TRIGGER check_limits AFTER INSERT OR UPDATE ON scrimp.documents FOR EACH STATEMENT EXECUTE FUNCTION scrimp.check_limits();


--
-- Name: SCHEMA scrimp; Type: ACL; Schema: -; Owner: scrimp_owner
--

GRANT USAGE ON SCHEMA scrimp TO scrimp;
GRANT USAGE ON SCHEMA scrimp TO alice;


--
-- Name: FUNCTION capture(); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.capture() FROM PUBLIC;


--
-- Name: FUNCTION check_limits(); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.check_limits() FROM PUBLIC;


--
-- Name: FUNCTION id_part(value text); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.id_part(value text) FROM PUBLIC;


--
-- Name: FUNCTION log_change(of_kind text, of_name text, new_content text, who text, why text); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.log_change(of_kind text, of_name text, new_content text, who text, why text) FROM PUBLIC;


--
-- Name: FUNCTION put_document(of_kind text, of_name text, new_content text); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.put_document(of_kind text, of_name text, new_content text) FROM PUBLIC;


--
-- Name: TABLE changes; Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

GRANT SELECT ON TABLE scrimp.changes TO scrimp;


--
-- Name: FUNCTION save(of_kind text, of_name text, new_content text, who text, why text, seen bigint); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.save(of_kind text, of_name text, new_content text, who text, why text, seen bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION scrimp.save(of_kind text, of_name text, new_content text, who text, why text, seen bigint) TO scrimp;


--
-- Name: FUNCTION take_write_lock(); Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

REVOKE ALL ON FUNCTION scrimp.take_write_lock() FROM PUBLIC;


--
-- Name: TABLE documents; Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

GRANT ALL ON TABLE scrimp.documents TO alice;


--
-- Name: TABLE migrations; Type: ACL; Schema: scrimp; Owner: scrimp_owner
--

GRANT SELECT ON TABLE scrimp.migrations TO scrimp;


--
-- PostgreSQL database dump complete
--


