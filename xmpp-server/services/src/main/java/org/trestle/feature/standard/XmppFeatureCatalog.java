package org.trestle.feature.standard;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.adhoc.AdHocFeature;
import org.trestle.feature.admin.AdminFeature;
import org.trestle.feature.bind.Bind2Feature;
import org.trestle.feature.caps.CapsFeature;
import org.trestle.feature.disco.DiscoFeature;
import org.trestle.feature.hostmeta.HostMetaFeature;
import org.trestle.feature.time.TimeFeature;
import org.trestle.feature.turn.extdisco.ExtDiscoFeature;
import org.trestle.feature.version.VersionFeature;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.ping.PingFeature;

/** The features that every XMPP server has. A feature with commands or options has a {@link Capability} of its own. */
public final class XmppFeatureCatalog {

    public static final Capability<NodeContext> STANDARD = Capability.builder()
            .feature(PingFeature::new)
            .feature(Bind2Feature::new)
            .feature(DiscoFeature::new)
            .feature(ExtDiscoFeature::new)
            .feature(VersionFeature::new)
            .feature(CapsFeature::new)
            .feature(TimeFeature::new)
            .feature(AdHocFeature::new)
            .feature(AdminFeature::new)
            .feature(HostMetaFeature::new)
            .metric("xmpp.commands.refused", "Ad-hoc commands refused because too many are in progress.")
            .build();

    private XmppFeatureCatalog() {}

    /** Returns the specifications that are implemented without a feature, mostly in the stream layer. */
    public static List<ImplementedSpecification> ofStreams() {
        return List.of(
                new ImplementedSpecification(
                        "RFC 6120", "XMPP: Core", "2011-03", ImplementedSpecification.State.PARTIAL, "0.1"),
                new ImplementedSpecification("RFC 7395", "An XMPP Subprotocol for WebSocket", "2014-10"),
                new ImplementedSpecification("RFC 7590", "Use of TLS in XMPP", "2015-06"),
                new ImplementedSpecification("XEP-0227", "Portable Import/Export Format for XMPP-IM Servers", "1.1"),
                new ImplementedSpecification("XEP-0114", "Jabber Component Protocol", "1.6"),
                new ImplementedSpecification(
                        "XEP-0124",
                        "Bidirectional-streams Over Synchronous HTTP (BOSH)",
                        "1.11.2",
                        ImplementedSpecification.State.PARTIAL,
                        "0.1"),
                new ImplementedSpecification("XEP-0206", "XMPP Over BOSH", "1.4"),
                new ImplementedSpecification("XEP-0175", "Best Practices for Use of SASL ANONYMOUS", "1.2"),
                new ImplementedSpecification(
                        "XEP-0178", "Best Practices for Use of SASL EXTERNAL with Certificates", "1.2"),
                new ImplementedSpecification("XEP-0185", "Dialback Key Generation and Validation", "1.0"),
                new ImplementedSpecification("XEP-0198", "Stream Management", "1.6.3"),
                new ImplementedSpecification("XEP-0220", "Server Dialback", "1.1.1"),
                new ImplementedSpecification("XEP-0288", "Bidirectional Server-to-Server Connections", "1.0.1"),
                new ImplementedSpecification("XEP-0368", "SRV records for XMPP over TLS", "1.1.0"),
                new ImplementedSpecification("XEP-0388", "Extensible SASL Profile", "1.0.4"),
                new ImplementedSpecification("XEP-0440", "SASL Channel-Binding Type Capability", "1.0.0"),
                new ImplementedSpecification("XEP-0474", "SASL SCRAM Downgrade Protection", "0.5.0"),
                new ImplementedSpecification("XEP-0478", "Stream Limits Advertisement", "0.2.0"),
                new ImplementedSpecification("XEP-0480", "SASL Upgrade Tasks", "0.2.0"),
                new ImplementedSpecification("XEP-0484", "Fast Authentication Streamlining Tokens", "0.2.0"));
    }
}
