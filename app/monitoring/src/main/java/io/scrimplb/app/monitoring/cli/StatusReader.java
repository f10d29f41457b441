package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.cli.ProcessApi;

/** Asks a process how the cluster does. Thread-safe. */
final class StatusReader {
    private static final String API = "/api/v1/";

    private final ProcessApi process;
    private final boolean backend;
    private final boolean secured;

    StatusReader(ProcessApi process) {
        this.process = process;
        JsonNode status = process.get(API + "status");
        this.backend = status.path("role").asText().equals("backend");
        this.secured = status.path("secured").asBoolean(true);
    }

    /** Whether the process is a backend, which knows little about the cluster. */
    boolean ofBackend() {
        return backend;
    }

    /** An object with the lists {@code applications}, {@code members} and {@code problems}. */
    ObjectNode read() {
        if (backend && process.get(API + "status") instanceof ObjectNode status) {
            return status;
        }
        // The members and problems of all load balancers, too, and who of them did not answer.
        ObjectNode all = JsonNodeFactory.instance.objectNode().put("secured", secured);
        for (String part : new String[] {"problems", "members", "applications"}) {
            JsonNode answer = process.get(API + part);
            all.set(part, answer.path(part));
            all.set("unanswered", answer.path("unanswered"));
        }
        return all;
    }

    /** The traffic and the problems, without members. */
    StatusView traffic() {
        ObjectNode all = (ObjectNode) process.get(API + "applications");
        return StatusView.read(
                backend, all.set("problems", process.get(API + "problems").path("problems")));
    }
}
