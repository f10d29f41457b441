package io.scrimplb.app.access.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.ProblemCode;

/** The problems reported to the operator when users cannot log in, or an address list cannot be loaded. */
public enum AccessProblem implements ProblemCode {
    CONSOLE_WITHOUT_SECRET(warning(
            "console",
            "Nobody can log in to the console on {machine}",
            "Logins cannot be verified, because the cluster has no secret.",
            "Set the same cluster-secret on all members. 'scrimp config secret' generates one.")),
    LIST_UNAVAILABLE(
            error(
                    "list",
                    "The address list {name} is not available",
                    "{reason}. Clients whose access depends on this list are refused.",
                    "Correct the file or the DNS record, start the load balancer that has the file, or remove the entry from 'allow' or 'deny'.")),
    LIST_OUTDATED(warning(
            "list",
            "The address list {name} cannot be updated",
            "{reason}. In 'allow', it admits only the addresses that can still be read or resolved. In 'deny', the previous addresses stay in use.",
            "Correct the file or the DNS record.")),
    LIST_DIFFERS(
            warning(
                    "list",
                    "The address list {name} is older here than on {other}",
                    "Both load balancers have their own file, and each uses its own. This one may still admit clients whom you have removed there.",
                    "Delete the file here, so that it is copied from {other}. If they are meant to differ, give them different paths.")),
    LIST_LIMIT_REACHED(error(
            "application",
            "{name} has too many address lists",
            "{entry} is not loaded, because 'allow' and 'deny' may name at most {limit}. Clients whose access"
                    + " depends on it are refused.",
            "Name fewer files or hosts.")),
    LOGIN_WITHOUT_KEY(error(
            "login",
            "The login {name} does not work",
            "Session cookies must be encrypted with a secret, but none is available, so clients get 503.",
            "Give the cluster a secret, or set a client-secret of at least {length} characters.")),
    LOGIN_APPLICATION_MISSING(error(
            "login",
            "The login {name} does not work",
            "There is no application {service} to authenticate users, so clients get 503.",
            "Start that application, or correct the login's 'application' setting.")),
    LOGIN_HOST_UNKNOWN(error(
            "login",
            "The login {name} does not work",
            "The host {host} cannot be resolved, so clients get 503.",
            "Correct the login's url.")),
    LOGIN_LOOP(error(
            "login",
            "The login {name} does not work",
            "The login's 'url' points back to a load balancer instead of directly to the auth"
                    + " service, so clients get 503.",
            "Set the login's 'application' to the name of the application that serves that URL.")),
    LOGIN_HANDSHAKE_FAILED(error(
            "login",
            "The login {name} does not work",
            "{service} cannot be reached over HTTPS, so clients get 503.",
            "The log gives the reason. If the service uses a private CA, define the service as a"
                    + " static backend whose 'backend-tls' trusts that CA. Then set the login's 'application'"
                    + " to that backend's name.")),
    LOGIN_SERVICE_UNREACHABLE(error(
            "login",
            "The login {name} does not work",
            "{service} does not answer ({cause}), so clients get 503.",
            "Start the service, or correct the login's url.")),
    LOGIN_EMAIL_UNVERIFIED(error(
            "login",
            "The login {name} admits nobody by e-mail address",
            "A user was refused, because {issuer} has not marked any address as verified. Pocket ID and Authentik do"
                    + " not by default, and Microsoft Entra ID never does.",
            "List 'groups' instead of 'emails'. To keep 'emails', first stop users from changing their own address at"
                    + " the provider, which Pocket ID allows by default (ALLOW_OWN_ACCOUNT_EDIT). Then mark the"
                    + " addresses as verified there and log out and in again, or set oidc.trust-emails to true.")),
    LOGIN_WITHOUT_EMAIL(error(
            "login",
            "The login {name} admits nobody by e-mail address",
            "A user was refused, because {issuer} has not sent any address.",
            "Give the account an address at the provider, allow the scope 'email', and log out and in again. Or list"
                    + " 'groups' instead of 'emails'.")),
    LOGIN_PROVIDER_FAILED(error(
            "login",
            "The login {name} does not work",
            "Nobody can log in at {issuer}: {error}.",
            "Check that the provider is running, and that 'issuer', 'client-id' and 'client-secret' are correct."));

    private final Definition definition;

    AccessProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
