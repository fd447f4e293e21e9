package org.trestle.feature.muc.invitation;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/**
 * Direct MUC Invitations (XEP-0249). Between clients they are ordinary messages. This feature adds the equivalent
 * element to the mediated invitations that a room forwards.
 */
public final class InvitationFeature implements Feature, RoomExtension {

    private final MucFeature muc;

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public InvitationFeature(MucFeature muc) {
        this.muc = muc;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0249", "Direct MUC Invitations", "1.2");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(this);
    }

    @Override
    public List<Element> invitation(BareJid room, Element invite, @Nullable String password) {
        Element reason = invite.child("reason", invite.namespace());
        Element continued = invite.child("continue", invite.namespace());
        return List.of(Element.of("x", "jabber:x:conference")
                .attribute("jid", room.toString())
                .attribute("reason", reason == null ? null : reason.text())
                .attribute("password", password)
                .attribute("continue", continued == null ? null : "true")
                .attribute("thread", continued == null ? null : continued.attribute("thread"))
                .build());
    }
}
