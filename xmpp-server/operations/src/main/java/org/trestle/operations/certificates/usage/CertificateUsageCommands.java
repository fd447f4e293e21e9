package org.trestle.operations.certificates.usage;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code pki usage}, which shows each certificate that any node presents, and where it is used. */
public final class CertificateUsageCommands {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("pki.usage", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    /** The timeout of the command, which is longer than the timeout of the RPC to each node. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private record NodeUse(String node, CertificateUse use) {
        @Override
        public String toString() {
            String service = switch (use.service()) {
                case "node" -> "XMPP, call bridges and HTTPS";
                case "domain" -> "clients of " + use.domain();
                default -> use.service();
            };
            return node + ": " + service + " (" + use.file() + ")";
        }
    }

    private record UsedCertificate(CertificateUse.Details details, List<NodeUse> uses) {
        List<String> problems() {
            return uses.stream()
                    .flatMap(each -> each.use().problems().stream())
                    .distinct()
                    .toList();
        }
    }

    private record UsageReport(List<UsedCertificate> certificates, List<String> unresponsive) {}

    private static final OutputFields<NodeUse> USE = OutputFields.of(fields -> fields.with(
                    "node", OutputSchema.TEXT, NodeUse::node)
            .with("service", OutputSchema.TEXT, each -> each.use().service())
            .optional(
                    "domain",
                    OutputSchema.TEXT,
                    each -> each.use().domain().isEmpty() ? null : each.use().domain())
            .with("file", OutputSchema.TEXT, each -> each.use().file()));

    private static final OutputFields<UsedCertificate> CERTIFICATE = OutputFields.of(fields -> fields.with(
                    "Subject",
                    "subject",
                    OutputSchema.TEXT,
                    each -> each.details().subject())
            .with(
                    "Names",
                    "names",
                    OutputSchema.list(OutputSchema.TEXT),
                    each -> each.details().names())
            .with("Issuer", "issuer", OutputSchema.TEXT, each -> each.details().issuer())
            .with(
                    "Valid from",
                    "validFrom",
                    OutputSchema.TEXT,
                    each -> each.details().validFrom())
            .with(
                    "Valid until",
                    "validUntil",
                    OutputSchema.TEXT,
                    each -> each.details().validUntil())
            .with("SHA-256", "sha256", OutputSchema.TEXT, each -> each.details().sha256())
            .with("Used by", "uses", OutputSchema.column(USE), UsedCertificate::uses)
            .optional(
                    "Problem",
                    "problems",
                    OutputSchema.column(OutputSchema.TEXT),
                    each -> each.problems().isEmpty() ? null : each.problems()));

    private static final OutputFields<UsageReport> REPORT = OutputFields.of(
            fields -> fields.with("certificates", OutputSchema.list(CERTIFICATE), UsageReport::certificates)
                    .with("silentNodes", OutputSchema.list(OutputSchema.TEXT), UsageReport::unresponsive)
                    .withText(report -> OutputFields.blocks("certificates", CERTIFICATE, "no certificates")
                            .text(report.certificates())));

    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;

    /** @param executor builds the replies to other nodes */
    public CertificateUsageCommands(Cluster cluster, Supplier<List<CertificateUse>> local, Executor executor) {
        this.query = new RpcEndpoint<>(cluster, RPC);
        query.serve(parameter -> CompletableFuture.completedFuture(local)
                .thenApplyAsync(
                        uses -> uses.get().stream().map(CertificateUse::row).toList(), executor));
    }

    public static List<CommandDefinition<CertificateUsageCommands, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "pki usage",
                "",
                "shows the certificates that all nodes present and where each is used, the first to expire first",
                REPORT,
                CertificateUsageCommands::usage));
    }

    private UsageReport usage(ConsoleRequest request) throws ConsoleException {
        List<String> silent = new ArrayList<>();
        Map<String, List<List<String>>> replies =
                Await.done(query.askServers(RpcCodec.None.VALUE), TIMEOUT).byName(silent::add);
        silent.forEach(node -> request.progress(node + " does not respond: its certificates are not shown"));
        Map<CertificateUse.Details, List<NodeUse>> uses = new LinkedHashMap<>();
        replies.forEach((node, rows) -> rows.stream()
                .map(CertificateUse::of)
                .forEach(use -> uses.computeIfAbsent(use.certificate(), details -> new ArrayList<>())
                        .add(new NodeUse(node, use))));
        return new UsageReport(
                uses.entrySet().stream()
                        .map(each -> new UsedCertificate(each.getKey(), each.getValue()))
                        .sorted(Comparator.comparing(each -> each.details().validUntil()))
                        .toList(),
                silent);
    }
}
