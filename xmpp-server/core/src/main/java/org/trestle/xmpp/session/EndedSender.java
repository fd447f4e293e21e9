package org.trestle.xmpp.session;

import java.util.function.BooleanSupplier;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.xmpp.endpoint.StanzaSource;

/** The source of owed stanzas whose sender has ended or is elsewhere. Its account still pays for them, and a revocation discards them. */
public final class EndedSender implements StanzaSource {
    private final Principal principal;
    private final Priority priority;
    private final BooleanSupplier isRevoked;

    public EndedSender(Principal principal, Priority priority, BooleanSupplier isRevoked) {
        this.principal = principal;
        this.priority = priority;
        this.isRevoked = isRevoked;
    }

    @Override
    public Principal principal() {
        return principal;
    }

    @Override
    public Priority priority() {
        return priority;
    }

    @Override
    public boolean isRevoked() {
        return isRevoked.getAsBoolean();
    }

    @Override
    public void pauseReading(Object holder) {}

    @Override
    public void resumeReading(Object holder) {}
}
