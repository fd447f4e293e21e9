package org.trestle.feature.federation;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.policy.DomainPair;

/** The interface through which commands inspect and test federation on a node. Thread-safe. */
public interface FederationAdminOperations {
    /** Returns the state of this node, after its port has been opened or closed as the settings require. */
    CompletionStage<FederationStatus> status();

    /**
     * Tests federation with a remote domain: connects and authenticates, but sends no stanza.
     *
     * @param steps receives the result of each connection step, on the event loop
     * @return the step that explains the failure, or empty if the peer has accepted this server
     */
    CompletionStage<Optional<ConnectionStepResult>> probe(DomainPair pair, Consumer<ConnectionStepResult> steps);

    /** Returns whether a local domain is available to other servers. */
    boolean isFederated(String domain);

    /** Returns why other servers would not accept this node's certificate for a local domain, or nothing if they would. */
    CompletionStage<Optional<String>> checkOwnCertificate(String domain);
}
