package org.trestle.feature.admin;

import org.trestle.auth.accounts.LastSeen;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Sends the welcome message when an account's first session becomes available. A session counts as the first if no
 * earlier login is recorded. Logins are recorded with a short delay, so two logins within a few seconds may both
 * receive the message.
 */
final class WelcomeMessageSender implements ClusterSessionDirectory.Listener {
    private final FeatureContext context;
    private final FeatureServices services;

    WelcomeMessageSender(FeatureContext context) {
        this.context = context;
        this.services = context.services();
    }

    @Override
    public void updated(Binding before, Binding after) {
        if (SessionAvailabilityCodec.isAvailable(before)
                || !SessionAvailabilityCodec.isAvailable(after)
                || !after.node().equals(services.cluster().self())) {
            return;
        }
        String text = ClusterWideSetting.WELCOME.get(services.cluster().tables());
        ConnectedPeer session = services.endpoints().get(after.session());
        if (text != null
                && session != null
                && session.priority() == Priority.ACCOUNT
                && LastSeen.of(services.cluster().tables(), after.account()).login() == null
                && services.accounts().isRegistered(after.account())) {
            Jid jid = session.address();
            Element body = Element.of("body", Namespaces.CLIENT).text(text).build();
            session.onLoop(() ->
                    context.router().route(Message.of(Message.Type.HEADLINE, Jid.of(jid.domain()), jid, body), null));
        }
    }
}
