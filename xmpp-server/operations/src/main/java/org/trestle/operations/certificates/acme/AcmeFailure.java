package org.trestle.operations.certificates.acme;

import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.shredzone.acme4j.exception.AcmeUserActionRequiredException;
import org.trestle.base.text.TerminalEscaper;

/** A failed certificate order. The message includes the CA's own explanation, if there is one. */
final class AcmeFailure extends Exception {
    private static final long serialVersionUID = 1L;
    private static final int MAX_MESSAGE_CHARS = 1000;
    private static final Set<String> NAME_REJECTIONS =
            Set.of("rejectedIdentifier", "unsupportedIdentifier", "malformed", "caa");
    private static final Pattern NAME = Pattern.compile("[\\w.-]*\\w");

    private final String remedy;
    private final transient @Nullable Instant notBefore;

    AcmeFailure(String message, String remedy) {
        this(message, remedy, null, null);
    }

    private AcmeFailure(String message, String remedy, @Nullable Instant notBefore, @Nullable Throwable cause) {
        super(message.length() > MAX_MESSAGE_CHARS ? message.substring(0, MAX_MESSAGE_CHARS) : message, cause);
        this.remedy = remedy;
        this.notBefore = notBefore;
    }

    /** Returns what the operator should do. */
    String remedy() {
        return remedy;
    }

    /** Returns the earliest time at which the CA accepts another order, or null if it did not specify one. */
    @Nullable
    Instant notBefore() {
        return notBefore;
    }

    static AcmeFailure of(AcmeException failed, String directory) {
        if (failed instanceof AcmeServerException refused) {
            Instant notBefore = failed instanceof AcmeRateLimitedException limited
                    ? limited.getRetryAfter().orElse(null)
                    : null;
            return new AcmeFailure(describe(refused.getProblem()), remedy(refused), notBefore, failed);
        }
        if (failed instanceof AcmeNetworkException) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            String reason = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
            return new AcmeFailure(
                    directory + " cannot be reached: " + reason,
                    "check trestle.acme.directory; this node must be able to reach it over HTTPS, and "
                            + "a private CA must be in trestle.outbound.bundle",
                    null,
                    failed);
        }
        return new AcmeFailure(
                directory + " returned an invalid ACME response: " + failed.getMessage(),
                "trestle.acme.directory must be the URL of an ACME directory",
                null,
                failed);
    }

    /** Combines the failures for individual DNS names into one failure, which suggests the remedy of the first. */
    static AcmeFailure of(String prefix, Collection<AcmeFailure> failures) {
        return new AcmeFailure(
                prefix
                        + failures.stream()
                                .map(AcmeFailure::getMessage)
                                .distinct()
                                .collect(Collectors.joining("; ")),
                failures.iterator().next().remedy());
    }

    /**
     * Returns the names for which the CA refuses an order. A CA lists them in subproblems (RFC 8555 6.7.1), or only
     * mentions them in its explanation.
     */
    static List<String> rejectedNames(AcmeServerException refused, List<String> names) {
        Set<String> named = new HashSet<>();
        Problem whole = refused.getProblem();
        for (Problem part : whole.getSubProblems().isEmpty() ? List.of(whole) : whole.getSubProblems()) {
            if (NAME_REJECTIONS.contains(kind(part))) {
                part.getIdentifier()
                        .ifPresentOrElse(
                                identifier -> named.add(identifier.getValue()),
                                () -> NAME.matcher(part.getDetail().orElse(""))
                                        .results()
                                        .forEach(word -> named.add(word.group())));
            }
        }
        return names.stream().filter(named::contains).toList();
    }

    /** Returns whether the same request may succeed later. */
    static boolean isTemporary(AcmeException failed) {
        return !(failed instanceof AcmeServerException refused)
                || Set.of("serverInternal", "rateLimited", "badNonce").contains(kind(refused.getProblem()));
    }

    /** Returns whether the CA's response to a new order means that the account was deleted or deactivated. */
    static boolean isUnknownAccount(AcmeServerException refused) {
        return Set.of("accountDoesNotExist", "unauthorized").contains(kind(refused.getProblem()));
    }

    private static String remedy(AcmeServerException refused) {
        if (refused instanceof AcmeUserActionRequiredException terms) {
            return "the terms of service have changed; read and accept them at " + terms.getInstance();
        }
        return remedy(kind(refused.getProblem()));
    }

    /** Returns the failure for a name whose challenge was not validated. */
    static AcmeFailure of(String name, String challengeType, @Nullable Problem problem) {
        return problem == null
                ? new AcmeFailure(
                        "the certificate authority could not validate " + name + " (" + challengeType + ")", remedy(""))
                : new AcmeFailure(name + " (" + challengeType + "): " + describe(problem), remedy(kind(problem)));
    }

    private static String remedy(String kind) {
        return switch (kind) {
            case "rateLimited" ->
                "no action is needed; the order is retried when the certificate authority's rate limit allows it";
            case "serverInternal" ->
                "no action is needed unless the certificate authority's problem persists; \"pki acme renew\" "
                        + "retries immediately";
            case "rejectedIdentifier", "unsupportedIdentifier", "caa" ->
                "the certificate authority does not issue certificates for this name; omit it by "
                        + "setting trestle.acme.names, or allow the authority in the CAA record in DNS";
            case "invalidContact", "unsupportedContact" -> "correct trestle.acme.contacts";
            case "externalAccountRequired" ->
                "this certificate authority requires external account binding, which is not "
                        + "supported; choose another one with trestle.acme.directory";
            default ->
                "each name must resolve to the nodes, and port 80 (HTTP) or 443 (shared port) must "
                        + "be publicly reachable; to omit a name, set trestle.acme.names; \"pki acme renew\" "
                        + "retries immediately";
        };
    }

    private static String kind(Problem problem) {
        String type = problem.getType().toString();
        return type.substring(type.lastIndexOf(':') + 1);
    }

    /** Returns the detail of the problem and of its subproblems, which concern individual names. */
    private static String describe(Problem problem) {
        List<Problem> subproblems = problem.getSubProblems();
        return TerminalEscaper.of(Stream.concat(Stream.of(problem), subproblems.stream())
                .map(part -> part.getDetail().or(part::getTitle).orElse(kind(part)))
                .distinct()
                .collect(Collectors.joining("; ")));
    }
}
