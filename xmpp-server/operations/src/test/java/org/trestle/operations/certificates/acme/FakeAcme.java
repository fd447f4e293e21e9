package org.trestle.operations.certificates.acme;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** An ACME client that has no certificate until the first renewal. */
public final class FakeAcme implements AcmeAdminOperations {
    private static final List<String> NAMES = List.of("example.com", "xmpp1.example.com");
    private static final Instant EXPIRY = Instant.parse("2027-02-19T15:30:00Z");

    private boolean issued;

    @Override
    public AcmeStatus status() {
        return new AcmeStatus(
                true,
                "https://ca.example.com/directory",
                NAMES,
                issued ? NAMES : List.of(),
                issued ? EXPIRY : null,
                issued ? EXPIRY.minus(Duration.ofDays(30)) : null,
                issued,
                null);
    }

    @Override
    public void renew() {
        issued = true;
    }
}
