package io.scrimplb.app.acme.local;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.ProblemCode;

/** The problems of the CA for local names. */
public enum LocalCaProblem implements ProblemCode {
    LOCAL_CA_UNREADABLE(error(
            "certificates",
            "The root for local names cannot be read",
            "{file} is damaged or unreadable, so local names get no certificates.",
            "Restore the file and restart, or create a new root with 'scrimp certs ca --replace'.")),
    LOCAL_CA_CONFLICT(warning(
            "certificates",
            "Some clients may trust the wrong root for local names",
            "Load balancers created different roots while they were apart. They now use the oldest, so clients"
                    + " that trust only the root {fingerprint} refuse to connect.",
            "Run 'scrimp certs ca', and install the root that it prints on those clients.")),
    LOCAL_CA_TOO_MANY_HOSTS(error(
            "certificates",
            "Some local names have no certificate",
            "At most {limit} local names can have certificates, but there are {count}.",
            "Replace some of the names with a wildcard such as *.apps.lan."));

    private final Definition definition;

    LocalCaProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
