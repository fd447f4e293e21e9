package org.trestle.xmpp.server;

import java.util.List;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.node.edge.admin.EdgeCapability;
import org.trestle.node.federation.FederationCapability;
import org.trestle.node.jitsi.JitsiCapability;
import org.trestle.node.ldap.LdapCapability;
import org.trestle.node.socks.SocksCapability;
import org.trestle.node.spaces.CallsCapability;
import org.trestle.node.subsystem.Capability;
import org.trestle.node.turn.TurnCapability;
import org.trestle.node.upload.UploadCapability;
import org.trestle.xmpp.feature.contact.ContactCapability;
import org.trestle.xmpp.feature.devices.DevicesCapability;
import org.trestle.xmpp.feature.push.PushCapability;
import org.trestle.xmpp.feature.register.RegistrationCapability;

/**
 * The capabilities that in-process clusters have by default, so that their tests do not need the assembly. The test of
 * another capability passes its own list to {@link TestCluster}.
 */
public final class TestCapabilities {
    public static final List<Capability> ALL = List.of(
            DevicesCapability.declaration(PushCapability::devices),
            RegistrationCapability.DECLARATION,
            ContactCapability.DECLARATION,
            PushCapability.DECLARATION,
            LdapCapability.DECLARATION,
            JitsiCapability.DECLARATION,
            CallsCapability.DECLARATION,
            TurnCapability.DECLARATION,
            FederationCapability.DECLARATION,
            EdgeCapability.DECLARATION,
            UploadCapability.DECLARATION,
            SocksCapability.DECLARATION);

    public static final TableCatalog TABLES = Capability.catalogOf(ALL);

    private TestCapabilities() {}
}
