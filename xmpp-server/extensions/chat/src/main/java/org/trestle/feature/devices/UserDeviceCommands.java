package org.trestle.feature.devices;

import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.fast.FastToken;
import org.trestle.auth.fast.FastTokenSlots;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that list a user's devices and FAST tokens (XEP-0484), and that log devices out. */
public final class UserDeviceCommands {
    private static final OutputFields<FastTokenSlots> CLIENT =
            OutputFields.of(fields -> fields.with("Client", "client", OutputSchema.TEXT, FastTokenSlots::client)
                    .with(
                            "Software",
                            "software",
                            OutputSchema.TEXT,
                            client -> client.description().isEmpty() ? null : client.description())
                    .with(
                            "Mechanism",
                            "mechanism",
                            OutputSchema.TEXT,
                            client -> newest(client).mechanism().saslName())
                    .with(
                            "Issued",
                            "issued",
                            OutputSchema.TEXT,
                            client -> newest(client).issued())
                    .with(
                            "Expires",
                            "expires",
                            OutputSchema.TEXT,
                            client -> newest(client).expiry()));

    private static final OutputFields<Device> DEVICE =
            OutputFields.of(fields -> fields.with("Client", "client", OutputSchema.TEXT, Device::name)
                    .with("Description", "description", OutputSchema.TEXT, Device::description)
                    .with("Sessions", "resources", OutputSchema.column(OutputSchema.TEXT), Device::resources)
                    .optional("Token issued", "tokenIssued", OutputSchema.TEXT, Device::tokenIssued)
                    .with("Push", "push", OutputSchema.FLAG, Device::push));

    private final Cluster cluster;
    private final AccountDevices devices;
    private final Accounts accounts;

    UserDeviceCommands(Cluster cluster, Accounts accounts, AccountDevices.PushDevices pushDevices) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.devices = new AccountDevices(cluster, accounts, pushDevices);
    }

    public static List<CommandDefinition<UserDeviceCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp user devices",
                        "<jid>",
                        "lists the devices of a user that have a session, a FAST token or push notifications",
                        OutputFields.blocks("devices", DEVICE, "no device of this user is logged in"),
                        UserDeviceCommands::devices),
                CommandDefinition.readOnly(
                        "xmpp user tokens",
                        "<jid>",
                        "lists the clients of a user that can log in with a FAST token",
                        OutputFields.blocks("clients", CLIENT, "no client of this user has a token"),
                        UserDeviceCommands::list),
                CommandDefinition.change(
                        "xmpp user revoke",
                        "<jid> [<client>]",
                        "logs out one device or all devices of a user: ends their sessions, FAST tokens, push notifications and upload slots",
                        UserDeviceCommands::revoke));
    }

    private List<FastTokenSlots> list(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        return accounts.tokens().list(account(request));
    }

    private List<Device> devices(ConsoleRequest request) throws ConsoleException {
        ReportedConnections.await(cluster, request);
        return devices.list(BareJid.of(account(request)));
    }

    private Confirmation revoke(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        String jid = account(request);
        String client = request.argumentOrNull(1);
        List<String> clients = devices.list(BareJid.of(jid)).stream()
                .map(Device::name)
                .filter(name -> client == null || client.equals(name))
                .toList();
        if (client != null && clients.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    jid + " has no client " + CredentialNormalizer.shortened(client) + "; \"xmpp user devices " + jid
                            + "\" lists the clients");
        }
        Await.appliedEverywhere(cluster, devices.logOut(BareJid.of(jid), client == null ? null : clients));
        return Confirmation.of(Plurals.count(clients.size(), "client")
                + " logged out; a client that has stored the password can still log in with it");
    }

    private String account(ConsoleRequest request) throws ConsoleException {
        String jid = UserNameArguments.bareJid(request);
        if (!accounts.exists(jid)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no account " + jid + "; \"xmpp user list\" shows the accounts");
        }
        return jid;
    }

    private static FastToken newest(FastTokenSlots client) {
        return client.tokens().get(0);
    }
}
