package io.scrimplb.app.platform.process;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.unknown;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;

/** The problems of the configuration, the state directory, certificates, credentials and cluster membership. */
public enum PlatformProblem implements ProblemCode {
    CONFIGURATION_INVALID(error(
            "configuration file",
            "The configuration file on {machine} is not in force",
            "{errors}. The process keeps its previous configuration, but cannot be restarted until the"
                    + " file is corrected.",
            "Correct the file and run 'scrimp reload'.")),
    CONFIGURATION_REFUSED(error(
            "configuration file",
            "The last reload on {machine} was refused",
            "The load balancer keeps its previous configuration, because the new one would close its sites. {reason}",
            "Run 'scrimp reload' again, which says what to do if the reason remains.")),
    CONFIGURATION_NOT_RELOADED(error(
            "configuration file",
            "The configuration file on {machine} is not in force",
            "The last reload failed. The file is valid again, but the process still uses its previous"
                    + " configuration.",
            "Run 'scrimp reload'.")),
    CONFIGURATION_PARTLY_IGNORED(warning(
            "configuration file",
            "The configuration file on {machine} needs attention",
            "{error}.",
            "Correct the file and run 'scrimp reload'.")),
    RESTART_REQUIRED(warning(
            "restart",
            "{machine} needs a restart",
            "The changes to {keys} take effect only after a restart.",
            "Restart the {role}, or revert the changes and run 'scrimp reload'{advice}.")),
    SHARED_CONFIGURATION_INVALID(warning(
            "shared configuration",
            "Part of the shared configuration has no effect on {machine}",
            "{error}.",
            "Correct the document, or revert its last change.")),
    TASK_FAILED(error(
            "task",
            "A background task on {machine} has failed",
            "The task '{name}' has failed within the last 10 minutes, so its work may be incomplete: {error}.",
            "If memory is short, raise limits.memory. Otherwise, please report the error in the log. A restart repeats"
                    + " the work.")),
    ANNOUNCEMENT_NOT_READ(error(
            "backend",
            "{machine} serves no application of {name}",
            "The announcement of {name} is not read, because {reason}.",
            "Raise limits.memory and restart the load balancer, or remove applications.")),
    STATE_NOT_SAVED(warning(
            "state-dir",
            "{machine} cannot save its state",
            "{file} cannot be written: {error}. As a result, {consequence}.",
            "Check the free space and the permissions of the state directory.")),
    STATE_UNREADABLE(error(
            "saved state",
            "{machine} cannot read part of its saved state",
            "{file} cannot be read in full: {error}. Scrimp LB runs without the unreadable part, and keeps a copy"
                    + " before it changes the file.",
            "Repair or delete that part and restart, or restore a backup.")),
    STATE_SET_ASIDE(error(
            "saved state",
            "{machine} has set aside part of its saved state",
            "{file} is the copy of a file that could not be read in full. Its unreadable records are not in use.",
            "Check your applications and their protection, and repeat any change that is missing. Then delete that"
                    + " copy.")),
    CLOCKS_DIFFER(warning(
            "clock",
            "The clocks of {name} and {machine} differ",
            "The clock of {name} is {seconds} s {direction} the clock of {machine}. An earlier change may"
                    + " overwrite a later one, and bans and leases may end at the wrong time.",
            "Run 'timedatectl set-ntp true' on both machines.")),
    PROBLEM_LIST_INCOMPLETE(warning(
            "status",
            "Some problems on {machine} cannot be listed",
            "An internal error occurred while the problems were being collected.",
            "Please report this bug, and include the error from the log.")),
    DOMAIN_WITHOUT_CERTIFICATE(error(
            "certificates",
            "A domain has no certificate on {machine}",
            "No certificate covers {domains}, so browsers refuse the connection.",
            "Upload a certificate in the console, or add it under 'certificates' in the configuration. To turn on 'acme' instead, "
                    + Installation.CURRENT.flagAdvice("--acme") + ".")),
    CERTIFICATE_MISSING(
            error("certificate", "The certificate {name} is missing", "", "").withCondition("unusable")),
    CERTIFICATE_NOT_REPLACED(warning(
                    "certificate",
                    "The certificate {name} cannot be replaced",
                    "The previous certificate remains in use.",
                    "")
            .withCondition("unusable")),
    CERTIFICATE_FILE_INVALID(error(
            "certificate",
            "The certificate {name} cannot be loaded",
            "The certificate file cannot be used: {error}.",
            "Put a valid certificate into that file. The file is reloaded automatically.")),
    CERTIFICATE_FILE_DENIED(error(
                    "certificate",
                    "The certificate {name} cannot be loaded",
                    "Scrimp LB is not allowed to read {file}.",
                    "To fix this, {remedy}. Or upload the certificate in the console instead.")
            .withCondition("unusable")),
    CERTIFICATE_UPLOAD_OUTDATED(warning(
            "certificate",
            "The uploaded certificate {name} has to be replaced",
            "",
            "Replace or remove it on the Certificates page of the console.")),
    CERTIFICATE_FILE_OUTDATED(warning(
            "certificate",
            "The certificate {name} has to be renewed by hand",
            "",
            "Put a valid certificate into that file. The file is reloaded automatically.")),
    CERTIFICATE_NOT_YET_VALID(error(
                    "certificate",
                    "The certificate {name} is not valid yet",
                    "The certificate is not valid before {time}.",
                    "")
            .withCondition("unusable")),
    CERTIFICATE_EXPIRING(
            warning("certificate", "The certificate {name} expires soon", "The certificate expires at {time}.", "")
                    .withCondition(Problem.EXPIRY)),
    CERTIFICATE_EXPIRED(
            error("certificate", "The certificate {name} has expired", "The certificate expired at {time}.", "")
                    .withCondition(Problem.EXPIRY)),
    CERTIFICATE_BEING_ORDERED(unknown("certificate", "The certificate for {name} is being ordered.", "")),
    CREDENTIAL_NOT_SAVED(warning(
            "credential",
            "{machine} cannot save its credential",
            "The credential cannot be saved in {directory}: {error}. The machine may need a new invitation"
                    + " after a restart.",
            "Allow the user that runs Scrimp to write to that directory.")),
    CREDENTIAL_REVOKED(warning(
            "credential",
            "The credential of {machine} is no longer valid",
            "This load balancer was revoked.",
            "Stop the revoked load balancer. To readmit it, run 'scrimp invite --role lb' on another load balancer.")),
    JOIN_TOKEN_EXPIRING(warning(
            "credential",
            "{machine} may be unable to rejoin after a restart",
            "Its join-token is valid only until {time}, and the machine cannot save the credential that"
                    + " would let it rejoin after that time.",
            "Give the machine a writable state directory, or a new token from 'scrimp token create'.")),
    JOIN_TOKEN_EXPIRED(error(
                    "credential",
                    "{host} at {address} cannot join",
                    "Its join-token expired at {time}.",
                    "Give the machine a new token from 'scrimp token create'. Alternatively, run 'scrimp invite' on"
                            + " a load balancer, then run the printed command on the affected machine.")
            .withCondition("refused")),
    REVOKED_MACHINE_CONNECTING(warning(
                    "credential",
                    "{host} at {address} cannot join",
                    "The machine was revoked, but is still trying to connect.",
                    "Stop Scrimp on that machine. To readmit the machine, run 'scrimp invite' on a load balancer,"
                            + " then run the printed command on the revoked machine.")
            .withCondition("refused")),
    API_TOKEN_EXPIRING(warning(
                    "credential",
                    "The token {token} expires soon",
                    "It expires at {time}.",
                    "Replace it with a new token from 'scrimp token create', and then revoke the old"
                            + " token with 'scrimp revoke {name}'.")
            .withCondition(Problem.EXPIRY)),
    BACKEND_GONE(warning(
                    "backend",
                    "The backend on {name} is gone",
                    "It is not connected to any load balancer.",
                    "Check that the machine is running, and start its backend. If the machine is gone for"
                            + " good, run 'scrimp revoke {member}'.")
            .withCondition(Problem.AWAY)),
    ADDRESS_MISSING(error(
            "address",
            "{machine} is waiting for {name}",
            "{error}. Meanwhile, {consequence}.",
            "Bring up the VPN or network interface, and the address is used without a restart. Otherwise,"
                    + " correct the setting.")),
    NO_NETWORK_ADDRESS(warning(
            "address",
            "{machine} is waiting for a network address",
            "No other host can reach the machine at {address}.",
            "Check the network connection of the machine.")),
    SEED_SOURCE_FAILED(warning("cluster", "{machine} cannot read its seeds", "{diagnosis}", "{advice}")),
    SEED_UNREACHABLE(warning("cluster", "{machine} cannot reach its cluster", "{diagnosis}", "{advice}")),
    SEED_INCOMPATIBLE(warning("cluster", "{machine} has found an incompatible cluster", "{diagnosis}", "{advice}")),
    JOIN_REFUSED(warning("cluster", "{machine} is not admitted to the cluster", "{diagnosis}", "{advice}")),
    JOIN_PENDING(warning("cluster", "{machine} has not joined its cluster yet", "{diagnosis}", "{advice}")),
    CLUSTER_ADDRESS_LOST(warning("cluster", "{machine} has lost its cluster address", "{diagnosis}", "{advice}")),
    CLUSTER_MESSAGE_INVALID(warning("cluster", "{machine} received an invalid message", "{diagnosis}", "{advice}")),
    ANNOUNCEMENT_REFUSED(warning("load balancer", "The load balancer {name} reports a problem", "{report}", ""));

    private final Definition definition;

    PlatformProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
