package org.trestle.operations.diagnostics.doctor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ProductionAdvice;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The command {@code xmpp doctor}. It runs the diagnostic checks of all subsystems in parallel, with a timeout that
 * suits interactive use.
 */
public final class Doctor implements Subsystem {
    private static final Logger log = LoggerFactory.getLogger(Doctor.class);
    private static final Duration TIMEOUT = Duration.ofMillis(4500);

    private static final int THREADS = 16;

    private final List<Subsystem> parts;
    private final Duration timeout;
    private final boolean servesClients;
    private final ExecutorService threads;

    /** @param parts the subsystems to check */
    public Doctor(List<Subsystem> parts) {
        this(parts, TIMEOUT);
    }

    /** Creates the doctor of a witness. */
    public static Doctor ofWitness(List<Subsystem> parts) {
        return new Doctor(parts, TIMEOUT, false);
    }

    Doctor(List<Subsystem> parts, Duration timeout) {
        this(parts, timeout, true);
    }

    private Doctor(List<Subsystem> parts, Duration timeout, boolean servesClients) {
        this.servesClients = servesClients;
        this.timeout = timeout;
        this.parts = List.copyOf(parts);
        // Size the queue for two concurrent runs of "xmpp doctor", each with one task per subsystem.

        threads = BoundedExecutors.create("doctor", THREADS, 2 * this.parts.size());
    }

    @Override
    public String name() {
        return "doctor";
    }

    public static List<CommandDefinition<Doctor, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "xmpp doctor",
                "[--strict]",
                "checks that users, call bridges and media can connect, and names causes and remedies; with --strict, the exit code is 2 if a check is not verified",
                DoctorReport.FIELDS,
                (doctor, request) -> doctor.diagnose(request.has("--strict"))));
    }

    /** Runs the checks. Blocks for at most a few seconds. */
    DoctorReport diagnose(boolean strict) throws ConsoleException {
        long end = System.nanoTime() + timeout.toNanos();
        Map<Subsystem, Future<List<DiagnosticFinding>>> checks = new LinkedHashMap<>();
        try {
            parts.forEach(part -> checks.put(part, threads.submit(part::findings)));
        } catch (RejectedExecutionException busy) {
            checks.values().forEach(check -> check.cancel(true));
            throw new ConsoleException(
                    ErrorCategory.BUSY, "other doctor commands are running; try again in a few seconds", busy);
        }
        List<DiagnosticFinding> findings = new ArrayList<>();
        checks.forEach((part, check) -> {
            try {
                findings.addAll(check.get(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS));
            } catch (TimeoutException late) {
                check.cancel(true);
                findings.add(incomplete(part, "the check timed out"));
            } catch (ExecutionException failed) {
                log.warn("the check of {} failed", part.name(), failed);
                findings.add(incomplete(part, FailureCauses.describe(FailureCauses.cause(failed))));
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                findings.add(incomplete(part, "this node is stopping"));
            }
        });
        if (!servesClients) {
            return new DoctorReport(findings, List.of(), strict, false);
        }
        return lacksQuorum(findings)
                ? new DoctorReport(withoutServices(findings), strict)
                : new DoctorReport(findings, collectAdvice(), strict, true);
    }

    private List<ProductionAdvice> collectAdvice() {
        return parts.stream().flatMap(part -> part.advice().stream()).toList();
    }

    private static boolean lacksQuorum(List<DiagnosticFinding> findings) {
        return findings.stream()
                .anyMatch(each -> each.layer() == Layer.CLUSTER && each.stops().contains(HealthCheckCategory.LOGINS));
    }

    /**
     * Omits the findings about the services, for a node without a quorum. Its copy of the cluster's settings is outdated,
     * and after a restart it may be empty, so those checks would advise setting up what the cluster already has.
     */
    private static List<DiagnosticFinding> withoutServices(List<DiagnosticFinding> findings) {
        return Stream.concat(
                        findings.stream()
                                .filter(each -> each.layer().compareTo(Layer.CLUSTER) <= 0)
                                // A check of a service that could not finish is listed in the lowest layer.
                                .filter(each ->
                                        each.isProblem() || each.functions().isEmpty()),
                        Stream.of(DiagnosticFinding.notVerified(
                                Layer.SERVICE,
                                Set.of(HealthCheckCategory.MEDIA),
                                "the services cannot be checked without the cluster's current settings",
                                "run \"xmpp doctor\" again when this node has a quorum")))
                .toList();
    }

    /**
     * Returns the finding for a check that did not finish. The check might have found an outage, so the server
     * functions that it covers are reported as not verified.
     */
    private static DiagnosticFinding incomplete(Subsystem part, String reason) {
        return DiagnosticFinding.notVerified(
                Layer.MACHINE, part.diagnosedFunctions(), part.name() + ": " + reason, "run \"xmpp doctor\" again");
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
