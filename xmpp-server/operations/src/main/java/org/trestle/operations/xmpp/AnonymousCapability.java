package org.trestle.operations.xmpp;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.auth.attempts.AnonymousLoginLimiter;

/** Declares anonymous logins, and the addresses that anonymous users and guests may reach. */
public final class AnonymousCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .commands(
                    "xmpp anonymous",
                    AnonymousLoginCommands::definitions,
                    node -> new AnonymousLoginCommands(node.cluster(), node.settings()))
            .commands(
                    "xmpp reach",
                    ReachCommands::definitions,
                    node -> new ReachCommands(node.cluster(), node.settings()))
            .settings(() -> List.of(XmppSections.reach()))
            .limits(() ->
                    List.of(AnonymousLoginLimiter.ANONYMOUS_LOGINS_PER_NETWORK, AnonymousLoginLimiter.ANONYMOUS_LOGINS))
            .build();

    private AnonymousCapability() {}
}
