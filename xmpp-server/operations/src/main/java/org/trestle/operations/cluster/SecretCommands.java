package org.trestle.operations.cluster;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that list and replace every declared {@link StoredSecret}, after a member's disk was stolen. */
public final class SecretCommands {
    /** The secrets that each node has outside the replicated tables. */
    private static final StoredSecret NODE_FILES = StoredSecret.of(
            "node-files",
            "replace the node's certificates for clients, its SSH host key, and the passwords and keys that its configuration file names");

    private static final OutputFields<StoredSecret> SECRET =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, StoredSecret::name)
                    .with("advice", OutputSchema.TEXT, StoredSecret::advice));

    private final NodeContext node;
    private final List<Capability<?>> capabilities;

    private record Report(List<StoredSecret> automatic, List<StoredSecret> manual) {}

    public SecretCommands(NodeContext node, List<Capability<?>> capabilities) {
        this.node = node;
        this.capabilities = capabilities;
    }

    public static List<CommandDefinition<SecretCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp cluster secrets list",
                        "",
                        "lists the kinds of secrets on a member's disk, and how each is replaced",
                        fields("replaceable", "\"xmpp cluster secrets replace\" replaces these:"),
                        SecretCommands::list),
                CommandDefinition.change(
                        "xmpp cluster secrets replace",
                        "[--force]",
                        "after a disk was stolen, replaces the CA, login tokens, join links and passcodes, and lists the other secrets",
                        fields("replaced", "SUCCESS: these secrets were replaced:")
                                .with("success", OutputSchema.FLAG, report -> true),
                        SecretCommands::replace));
    }

    private static OutputFields<Report> fields(String automatic, String heading) {
        return OutputFields.<Report>of(fields -> fields.with(automatic, OutputSchema.list(SECRET), Report::automatic)
                .with("remaining", OutputSchema.list(SECRET), Report::manual)
                .withText(report -> heading + "\n" + lines(report.automatic()) + "Only you can replace these:\n"
                        + lines(report.manual())));
    }

    /** Returns the kinds of secrets that the cluster has now, in the order of their declaration. */
    static List<StoredSecret> present(List<Capability<?>> capabilities, Tables tables) {
        return Stream.concat(
                        capabilities.stream()
                                .flatMap(capability -> capability.secrets().stream())
                                .filter(secret -> secret.isPresent(tables)),
                        Stream.of(NODE_FILES))
                .toList();
    }

    private Report list(ConsoleRequest request) {
        ReadBarrier.await(node.cluster(), request);
        return report();
    }

    private Report report() {
        List<StoredSecret> all = present(capabilities, node.cluster().tables());
        return new Report(
                all.stream().filter(secret -> secret.replacement() != null).toList(),
                all.stream().filter(secret -> secret.replacement() == null).toList());
    }

    private Report replace(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(node.cluster());
        Report report = report();
        DataLossGuard.confirm(
                request,
                new DataLoss(report.automatic().stream()
                        .map(secret -> "the " + secret.name() + " (" + secret.advice() + ")")
                        .toList()));
        for (StoredSecret secret : report.automatic()) {
            try {
                Objects.requireNonNull(secret.replacement()).run(node);
                Await.appliedEverywhere(node.cluster());
            } catch (ConsoleException failure) {
                throw new ConsoleException(
                        failure.category(),
                        "cannot replace the " + secret.name() + ": " + failure.getMessage()
                                + ". Old secrets still work; repeat the command",
                        failure);
            }
        }
        return report;
    }

    private static String lines(List<StoredSecret> secrets) {
        return secrets.stream()
                .map(secret -> String.format(Locale.ROOT, "%-19s : %s", secret.name(), secret.advice()) + "\n")
                .collect(Collectors.joining());
    }
}
