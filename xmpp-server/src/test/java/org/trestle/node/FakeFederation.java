package org.trestle.node;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.feature.federation.FederationAdminOperations;
import org.trestle.feature.federation.FederationStatus;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.connect.ConnectionStepResult.Kind;
import org.trestle.feature.federation.link.LinkStatus;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.xmpp.endpoint.Backlog;

/** The federation service of a {@link FakeNode}. It reaches example.org, and finds an expired certificate everywhere else. */
final class FakeFederation implements FederationAdminOperations {
    private static final ConnectionStepResult EXPIRED =
            ConnectionStepResult.failed(Kind.CERTIFICATE, "the certificate expired at 2026-01-01T00:00:00Z");

    @Override
    public CompletionStage<FederationStatus> status() {
        DomainPair partner = new DomainPair("example.com", "example.org");
        return CompletableFuture.completedFuture(new FederationStatus(
                List.of(),
                null,
                List.of(
                        new LinkStatus(partner, true, new Backlog(2, 900, Duration.ofSeconds(1)), null, ""),
                        new LinkStatus(new DomainPair("example.com", "example.net"), false, Backlog.NONE, EXPIRED, ""),
                        new LinkStatus(
                                new DomainPair("example.com", "slow.example"),
                                false,
                                new Backlog(250, 512_000, Duration.ofSeconds(35)),
                                null,
                                "")),
                List.of(new FederationStatus.StreamStatus(
                        partner,
                        true,
                        true,
                        "192.0.2.7",
                        "EXTERNAL",
                        "acknowledged",
                        Instant.parse("2026-11-01T15:30:00Z"),
                        40,
                        38)),
                Map.of("spam.example", "the federation settings do not allow this domain")));
    }

    @Override
    public CompletionStage<Optional<ConnectionStepResult>> probe(
            DomainPair pair, Consumer<ConnectionStepResult> steps) {
        boolean works = pair.remote().equals("example.org");
        steps.accept(new ConnectionStepResult(Kind.TCP, true, "connected to 192.0.2.7:5269"));
        steps.accept(
                works
                        ? new ConnectionStepResult(
                                Kind.AUTHENTICATION, true, "example.org has accepted " + pair.local())
                        : EXPIRED);
        return CompletableFuture.completedFuture(works ? Optional.empty() : Optional.of(EXPIRED));
    }

    @Override
    public boolean isFederated(String domain) {
        return domain.endsWith("example.com");
    }

    @Override
    public CompletionStage<Optional<String>> checkOwnCertificate(String domain) {
        return CompletableFuture.completedFuture(
                domain.equals("example.com")
                        ? Optional.empty()
                        : Optional.of("the certificate is not for " + domain + " but for example.com"));
    }
}
