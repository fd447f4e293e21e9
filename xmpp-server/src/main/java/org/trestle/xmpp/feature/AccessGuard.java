package org.trestle.xmpp.feature;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.AccessRule;
import org.trestle.cluster.budget.PrincipalClass;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;

/** Applies the {@link AccessRule} of a handler to the sender of a stanza. Thread-safe. */
final class AccessGuard {
    private static final StanzaError FORBIDDEN =
            StanzaError.of(StanzaError.Condition.FORBIDDEN, "this request is not available to your kind of address");

    private final JidPriorityClassifier senders;

    AccessGuard(JidPriorityClassifier senders) {
        this.senders = senders;
    }

    /** Returns the error for a sender that the rule does not admit, or null. */
    @Nullable
    StanzaError refusal(AccessRule rule, Stanza stanza) {
        Jid from = stanza.from();
        // Every routed stanza has a verified sender, so the most common rule needs no lookup.
        if (rule == AccessRule.AUTHENTICATED || from == null) {
            return null;
        }
        PrincipalClass type = senders.principal(from).type();
        if (rule.admits(type)) {
            return null;
        }
        return rule == AccessRule.REGISTERED && type != PrincipalClass.REMOTE
                ? AccountsOnlyIqHandler.REFUSAL
                : FORBIDDEN;
    }
}
