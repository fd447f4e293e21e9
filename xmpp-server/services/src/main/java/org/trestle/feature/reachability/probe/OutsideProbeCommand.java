package org.trestle.feature.reachability.probe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.feature.reachability.ServerCertificateTrustCheck;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code trestle probe outside}, which runs without a node. */
public final class OutsideProbeCommand {
    private static final String WORDS = "probe outside";
    private static final String USAGE = "<ticket-or-domain> [--resolver ADDRESS] [--ca PATH]";
    private static final String SUMMARY =
            "tests DNS names, certificates, client ports and relays from a machine outside the firewall, without a node";

    /** The exit code if nothing has failed, but something could not be verified. */
    private static final int EXIT_NOT_VERIFIED = 2;

    /**
     * The outcome of one run of the probe.
     *
     * @param submitted whether a node has accepted the probe's report
     * @param note tells the operator whether the report was submitted; empty if the probe ran without a
     *     {@link ProbeTargetsAndCredentials} from the cluster
     * @param command the command with which the operator can submit the report manually; null if there is no reason to
     *     do so
     */
    private record Run(
            OutsideReport report,
            boolean submitted,
            String note,
            @Nullable String command) {}

    private static final OutputFields<OutsideCheck> CHECK = OutputFields.of(fields -> fields.with(
                    "subject",
                    OutputSchema.TEXT,
                    check -> check.subject().name().toLowerCase(Locale.ROOT).replace('_', '-'))
            .with("host", OutputSchema.TEXT, OutsideCheck::host)
            .with("port", OutputSchema.NUMBER, OutsideCheck::port)
            .with("result", OutputSchema.TEXT, check -> check.outcome().jsonName())
            .with("words", OutputSchema.TEXT, OutsideCheck::description)
            .with("cure", OutputSchema.TEXT, OutsideCheck::remedy));

    private static final OutputFields<Run> FIELDS = OutputFields.of(fields -> fields.with(
                    "success", OutputSchema.FLAG, run -> run.report().outcome() == CheckOutcome.VERIFIED)
            .with("result", OutputSchema.TEXT, run -> run.report().outcome().jsonName())
            .with("checks", OutputSchema.list(CHECK), run -> run.report().checks())
            .with("submitted", OutputSchema.FLAG, Run::submitted)
            .optional("submitCommand", OutputSchema.TEXT, Run::command)
            .withText(OutsideProbeCommand::text)
            .exit(run -> switch (run.report().outcome()) {
                case VERIFIED -> 0;
                case FAILED -> 1;
                case NOT_VERIFIED -> EXIT_NOT_VERIFIED;
            }));

    private OutsideProbeCommand() {}

    /** Returns the command that runs the probe on this machine. */
    public static ConsoleCommand<?> command() {
        return ConsoleCommand.readOnly(WORDS, USAGE, SUMMARY, FIELDS, OutsideProbeCommand::run);
    }

    /**
     * Returns a placeholder definition, so that this command appears in a node's help output. Running it on a node
     * fails, because the probe must run outside the firewall.
     */
    public static <T> CommandDefinition<T, ?> definition() {
        return CommandDefinition.readOnly(WORDS, USAGE, SUMMARY, FIELDS, (node, request) -> {
            throw new ConsoleException(
                    "a node cannot run this command; run it in a shell on a machine outside the firewall");
        });
    }

    private static Run run(ConsoleRequest request) throws ConsoleException, IOException {
        ProbeTargetsAndCredentials ticket = ticket(request.argument(0));
        ServerCertificateTrustCheck trust = new ServerCertificateTrustCheck(privateRoots(request.option("--ca")));
        DnsResolver resolver = DnsResolver.withoutNode(request.option("--resolver"));
        ExecutorService threads = BoundedExecutors.create("probe", 256, 4_096);
        try {
            OutsideProbe probe = new OutsideProbe(ticket, resolver, trust, threads);
            OutsideReport report = probe.run();
            if (ticket.inside().contains(report.from())) {
                throw new ConsoleException("the relays see this machine at the inside address " + report.from()
                        + ", so its results say nothing about the outside; run the probe on a machine on the Internet");
            }
            return ticket.token().isEmpty() ? new Run(report, false, "", null) : submit(probe, report);
        } finally {
            threads.shutdownNow();
        }
    }

    private static Run submit(OutsideProbe probe, OutsideReport report) {
        ExternalProbeReportSender.Reply reply = probe.submit(report);
        if (reply == null) {
            return new Run(
                    report,
                    false,
                    "No node is reachable over HTTPS. To give these results to the doctor, run this on a node:",
                    "trestle probe report " + report.encode());
        }
        return reply.refusal() == null
                ? new Run(report, true, "The cluster has received these results; \"trestle doctor\" uses them.", null)
                : new Run(report, false, "The cluster has refused these results: " + reply.refusal(), null);
    }

    private static ProbeTargetsAndCredentials ticket(String argument) throws ConsoleException {
        if (!argument.strip().startsWith(ProbeTargetsAndCredentials.PREFIX) || argument.contains(".")) {
            String domain = argument.replaceFirst("\\.$", "");
            String problem = HostName.problem(SubjectAltNames.ascii(domain));
            if (problem != null) {
                throw new ConsoleException("give an XMPP domain such as example.com, or the ticket that "
                        + "\"trestle probe ticket\" prints on a node");
            }
            return ProbeTargetsAndCredentials.ofDomain(domain);
        }
        ProbeTargetsAndCredentials ticket = ProbeTargetsAndCredentials.decode(argument);
        if (ticket.expires().isBefore(Instant.now())) {
            throw new ConsoleException(
                    "the ticket expired at " + ticket.expires() + "; run \"trestle probe ticket\" on a node again");
        }
        return ticket;
    }

    private static List<X509Certificate> privateRoots(@Nullable String file) throws ConsoleException {
        if (file == null) {
            return List.of();
        }
        try {
            return Certificates.read(file, Files.readAllBytes(Path.of(file)));
        } catch (IOException unreadable) {
            throw new ConsoleException("cannot read " + file + ": check its name and its permissions", unreadable);
        } catch (PkiException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    private static String text(Run run) {
        StringBuilder text = new StringBuilder();
        Set<String> remedies = new HashSet<>();
        run.report().checks().stream()
                .sorted(Comparator.comparing(OutsideCheck::outcome, Comparator.<CheckOutcome>reverseOrder())
                        .thenComparing(check -> check.subject() == Subject.CERTIFICATE))
                .forEach(check -> {
                    text.append(check.result().line());
                    if (!check.remedy().isEmpty() && remedies.add(check.remedy())) {
                        text.append(check.result().remedyLines());
                    }
                });
        if (!run.note().isEmpty()) {
            text.append(TerminalEscaper.of(run.note())).append('\n');
        }
        return run.command() == null ? text.toString() : text + "  " + run.command() + "\n";
    }
}
