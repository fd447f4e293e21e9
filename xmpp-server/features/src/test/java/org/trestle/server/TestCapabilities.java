package org.trestle.server;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeParts;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.feature.bytestreams.SocksCapability;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.history.CallHistoryCapability;
import org.trestle.feature.contact.ContactCapability;
import org.trestle.feature.devices.DevicesCapability;
import org.trestle.feature.edge.admin.EdgeCapability;
import org.trestle.feature.federation.admin.FederationCapability;
import org.trestle.feature.gateway.GatewayCapability;
import org.trestle.feature.groups.GroupsCapability;
import org.trestle.feature.invitation.InvitationCapability;
import org.trestle.feature.jitsi.admin.JitsiCapability;
import org.trestle.feature.ldap.LdapCapability;
import org.trestle.feature.muc.admin.RoomsCapability;
import org.trestle.feature.oidc.OidcCapability;
import org.trestle.feature.push.PushCapability;
import org.trestle.feature.register.RegistrationCapability;
import org.trestle.feature.spam.SpamCapability;
import org.trestle.feature.standard.XmppFeatureCatalog;
import org.trestle.feature.turn.TurnCapability;
import org.trestle.feature.upload.UploadCapability;
import org.trestle.xmpp.feature.Feature;

/**
 * The capabilities that in-process clusters have by default, so that their tests do not need the assembly. The test of
 * another capability passes its own list to {@link TestCluster}.
 */
public final class TestCapabilities implements TestFeatures {
    public static final List<Capability> ALL = List.of(
            XmppFeatureCatalog.STANDARD,
            RoomsCapability.DECLARATION,
            GatewayCapability.DECLARATION,
            DevicesCapability.declaration(PushCapability::devices),
            GroupsCapability.DECLARATION,
            SpamCapability.DECLARATION,
            RegistrationCapability.DECLARATION,
            InvitationCapability.DECLARATION,
            ContactCapability.DECLARATION,
            PushCapability.DECLARATION,
            LdapCapability.DECLARATION,
            OidcCapability.DECLARATION,
            JitsiCapability.DECLARATION,
            CallsCapability.DECLARATION,
            CallHistoryCapability.DECLARATION,
            TurnCapability.DECLARATION,
            FederationCapability.DECLARATION,
            EdgeCapability.DECLARATION,
            UploadCapability.DECLARATION,
            SocksCapability.DECLARATION);

    public static final TableCatalog TABLES = Capability.catalogOf(ALL);

    private final List<Capability> capabilities;

    public TestCapabilities() {
        this(ALL);
    }

    public TestCapabilities(List<Capability> capabilities) {
        this.capabilities = capabilities;
    }

    @Override
    public List<Feature> create() {
        return Capability.featuresOf(capabilities, new NodeParts());
    }

    @Override
    public TableCatalog tables() {
        return Capability.catalogOf(capabilities);
    }
}
