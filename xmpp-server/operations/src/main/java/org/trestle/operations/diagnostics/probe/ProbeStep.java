package org.trestle.operations.diagnostics.probe;

import java.util.List;
import org.trestle.runtime.console.CheckResult;

/**
 * The result of one step of a connection probe.
 *
 * @param name the machine-readable name: srv, address, tcp, tls, certificate, stream, secret or leader
 */
record ProbeStep(String name, CheckResult result) implements CheckResult.WithSubject {
    static final String CERTIFICATE = "certificate";

    ProbeStep(String name, boolean success, String description) {
        this(name, success ? CheckResult.verified(description) : CheckResult.failed(description, remedyFor(name)));
    }

    boolean success() {
        return result.success();
    }

    static ProbeStep done(String name, String description) {
        return new ProbeStep(name, true, description);
    }

    static ProbeStep failed(String name, String description) {
        return new ProbeStep(name, false, description);
    }

    private static String remedyFor(String name) {
        return switch (name) {
            case "srv", "address" ->
                "\"dns expected\" prints the records that your zone needs, and \"dns check\" reports "
                        + "what is wrong with it";
            case "tcp" ->
                "check that the node is running and that the port is reachable; \"dns check\" "
                        + "verifies the DNS record";
            case "tls", "stream" ->
                "\"dns check\" verifies the port in the DNS record, and \"xmpp cluster status\" "
                        + "shows whether that node accepts connections";
            case CERTIFICATE ->
                "run \"xmpp certs <key> <crt> <bundle>\" on that node, with a certificate for these names";
            case "secret" ->
                "configure the call bridge with the secret that \"xmpp callbridge list " + "--show-secrets\" shows";
            default -> "\"xmpp cluster status\" shows which nodes are up and what to do";
        };
    }

    List<String> row() {
        return List.of(name, success() ? "yes" : "no", description());
    }

    static ProbeStep of(List<String> row) {
        return new ProbeStep(row.get(0), row.get(1).equals("yes"), row.get(2));
    }
}
