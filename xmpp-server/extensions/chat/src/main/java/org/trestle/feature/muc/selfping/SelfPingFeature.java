package org.trestle.feature.muc.selfping;

import java.util.List;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/**
 * MUC Self-Ping (XEP-0410). The room replies to an occupant's ping of its own occupant JID, instead of forwarding it to
 * a client that may be suspended.
 */
public final class SelfPingFeature implements Feature, RoomExtension {

    private final MucFeature muc;

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public SelfPingFeature(MucFeature muc) {
        this.muc = muc;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0410", "MUC Self-Ping (Schrödinger's Chat)", "1.1.0");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(this);
    }

    @Override
    public List<String> features() {
        return List.of("http://jabber.org/protocol/muc#self-ping-optimization");
    }

    @Override
    public boolean answersForOccupant(Element request) {
        return request.is("ping", "urn:xmpp:ping");
    }
}
