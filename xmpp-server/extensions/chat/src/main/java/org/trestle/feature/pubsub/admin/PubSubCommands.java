package org.trestle.feature.pubsub.admin;

import java.util.List;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.pubsub.PubSubAdministration;
import org.trestle.feature.pubsub.PubSubAdministration.NodeSummary;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp pubsub} commands. */
public final class PubSubCommands {

    private static final OutputFields<NodeSummary> NODE =
            OutputFields.of(fields -> fields.with("Node", "node", OutputSchema.TEXT, NodeSummary::name)
                    .with(
                            "Created by",
                            "creator",
                            OutputSchema.TEXT,
                            node -> node.creator().toString())
                    .with("Access model", "accessModel", OutputSchema.TEXT, NodeSummary::accessModel)
                    .with("Items", "items", OutputSchema.NUMBER, node -> (long) node.items())
                    .with("Bytes", "bytes", OutputSchema.NUMBER, NodeSummary::bytes)
                    .with("Subscriptions", "subscriptions", OutputSchema.NUMBER, node -> (long) node.subscriptions()));

    private final Cluster cluster;
    private final PubSubAdministration administration;

    public PubSubCommands(Cluster cluster, PubSubAdministration administration) {
        this.cluster = cluster;
        this.administration = administration;
    }

    public static List<CommandDefinition<PubSubCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp pubsub list",
                        "<jid>|<domain>",
                        "lists the PEP nodes of an account, or the nodes of a service such as pubsub.example.com, largest first",
                        OutputFields.blocks("nodes", NODE, "There are no nodes at this address."),
                        PubSubCommands::list),
                CommandDefinition.change(
                        "xmpp pubsub del",
                        "<jid>|<domain> <node> [--force]",
                        "deletes a publish-subscribe node with its items; without --force it only shows what would be deleted",
                        Confirmation.FIELDS,
                        PubSubCommands::delete));
    }

    private static Jid service(ConsoleRequest request) throws ConsoleException {
        Jid service = Jid.parse(request.argument(0));
        if (service == null || service.resource() != null) {
            throw new ConsoleException(
                    "\"" + request.argument(0)
                            + "\" is not the address of an account or service, such as alice@example.com or pubsub.example.com");
        }
        return service;
    }

    private List<NodeSummary> list(ConsoleRequest request) throws ConsoleException {
        Jid service = service(request);
        ReadBarrier.await(cluster, request);
        return Await.done(administration.nodes(service), Await.CHANGE_TIMEOUT);
    }

    private Confirmation delete(ConsoleRequest request) throws ConsoleException {
        Jid service = service(request);
        ReadBarrier.await(cluster, request);
        NodeSummary node = Await.done(
                        administration.delete(service, request.argument(1), !request.has(DataLossGuard.FORCE)),
                        Await.CHANGE_TIMEOUT)
                .orElseThrow(() -> new ConsoleException(
                        ErrorCategory.MISSING,
                        service + " has no such node; \"xmpp pubsub list " + service + "\" lists its nodes"));
        String subject = "the node " + node.name() + " of " + service + " with " + Plurals.count(node.items(), "item");
        DataLossGuard.confirm(request, DataLoss.of(subject));
        return Confirmation.of("deleted " + subject);
    }
}
