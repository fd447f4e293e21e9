package org.trestle.operations.settings;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.operations.settings.SettingsFileReader.DeclaredSection;
import org.trestle.runtime.console.ApiCommandCall;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** Compares a settings file with the cluster, and applies it. Each instance serves one command, on that command's thread. */
final class Reconciler {
    private static final int MAX_RECORD_BATCH_BYTES = 64 << 10;

    private static final Duration CONNECTION_CHECK_INTERVAL = Duration.ofMillis(500);

    private static final Logger log = LoggerFactory.getLogger(Reconciler.class);

    private final NodeContext node;
    private final ConsoleRequest request;
    private final ApplyOptions options;
    private final Mistakes mistakes;
    private final Map<String, SectionReconciler<?>> sections = new LinkedHashMap<>();
    private final Map<String, SettingChange> applied = new LinkedHashMap<>();
    private long connectionCheckNanos = System.nanoTime() - CONNECTION_CHECK_INTERVAL.toNanos();

    Reconciler(
            NodeContext node,
            ConsoleRequest request,
            ApplyOptions options,
            Mistakes mistakes,
            CommandDispatcher commands,
            List<SettingsSection<?>> known,
            Map<String, DeclaredSection> declared) {
        this.node = node;
        this.request = request;
        this.options = options;
        this.mistakes = mistakes;
        known.forEach(section -> sections.put(
                section.name(), new SectionReconciler<>(this, section, commands, declared.get(section.name()))));
    }

    NodeContext node() {
        return node;
    }

    ApplyOptions options() {
        return options;
    }

    SectionReconciler<?> section(String name) {
        return Objects.requireNonNull(sections.get(name), name);
    }

    /** Ends the work if the operator has gone. The caller is between two entries, where a later run can continue. */
    void requireConnected() throws ConsoleException {
        if (System.nanoTime() - connectionCheckNanos < CONNECTION_CHECK_INTERVAL.toNanos()) {
            return;
        }
        connectionCheckNanos = System.nanoTime();
        try {
            request.terminal().live("");
        } catch (ConsoleException unsupported) {
            // This transport sends only complete responses, and so cannot tell.
        } catch (IOException gone) {
            if (!applied.isEmpty()) {
                log.warn(
                        "\"settings apply\" stopped after {} changes because the operator disconnected; apply the file again",
                        applied.size());
            }
            throw new ConsoleException("the operator has disconnected", gone);
        }
    }

    /** Checks the whole file against the latest state of the cluster, and returns the differences. */
    List<SettingChange> plan() throws ConsoleException, IOException {
        ReadBarrier.require(node.cluster());
        sections.values().forEach(SectionReconciler::refresh);
        sections.values().forEach(SectionReconciler::announceImplied);
        for (SectionReconciler<?> section : sections.values()) {
            section.check(mistakes);
        }
        mistakes.requireNone(request);
        return changes();
    }

    private List<SettingChange> changes() throws ConsoleException {
        List<SettingChange> changes = new ArrayList<>();
        for (SectionReconciler<?> section : sections.values()) {
            changes.addAll(section.changes());
        }
        return changes;
    }

    /** Makes the changes, verifies the result, and returns them. Entries are deleted only after all others have been written. */
    List<SettingChange> apply() throws ConsoleException, IOException {
        boolean equal = plan().isEmpty();
        // This notes the revocations since the last run, before the commands replace the evidence.
        record(recordUpdates());
        if (equal) {
            return List.of();
        }
        List<SectionReconciler<?>> all = List.copyOf(sections.values());
        for (SectionReconciler<?> section : all) {
            section.apply();
        }
        for (int i = all.size() - 1; i >= 0; i--) {
            all.get(i).prune();
        }
        // A command can also change an earlier section, as the setup of Jitsi Meet does with its domains.
        for (SectionReconciler<?> section : all) {
            section.apply();
        }
        record(recordUpdates());
        List<SettingChange> rest = changes();
        if (!rest.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the file was applied, but " + rest.get(0).setting()
                            + " differs again; either another setting in the file contradicts it, or somebody has just changed it");
        }
        return List.copyOf(applied.values());
    }

    List<String> kept() throws ConsoleException {
        List<String> kept = new ArrayList<>();
        for (SectionReconciler<?> section : sections.values()) {
            kept.addAll(section.kept());
        }
        return kept;
    }

    List<String> notCompared() {
        return collect(SectionReconciler::notCompared);
    }

    List<String> ambiguousSecrets() {
        return collect(SectionReconciler::ambiguousSecrets);
    }

    List<String> lockouts() {
        return collect(SectionReconciler::lockouts);
    }

    List<String> remainingAccess() {
        return collect(SectionReconciler::remainingAccess);
    }

    List<Change.Op> recordUpdates() {
        return collect(SectionReconciler::recordUpdates);
    }

    private <R> List<R> collect(Function<SectionReconciler<?>, List<R>> part) {
        return sections.values().stream()
                .flatMap(section -> part.apply(section).stream())
                .toList();
    }

    /** Commits updates of the records. The caller holds the lock of apply, which is their only writer. */
    void record(List<Change.Op> updates) throws ConsoleException {
        for (Iterator<Change.Op> rest = updates.iterator(); rest.hasNext(); ) {
            List<Change.Op> batch = new ArrayList<>();
            for (int bytes = 0; bytes < MAX_RECORD_BATCH_BYTES && rest.hasNext(); ) {
                Change.Op update = rest.next();
                batch.add(update);
                bytes += update.key().length() + update.value().length;
            }
            Await.done(node.cluster().tables().commit(new Change(batch)), Await.CHANGE_TIMEOUT);
            sections.values().forEach(SectionReconciler::refresh);
        }
    }

    /** Runs a command for the caller, who has the permission to apply. Its result is discarded, because that may show a secret. */
    void run(ConsoleCommand<?> command, Map<String, List<String>> fields, SettingChange change, int line)
            throws ConsoleException, IOException {
        log.info(
                "user={} runs \"{}\" for the setting {}",
                Objects.requireNonNullElse(request.caller(), "(console)"),
                command.words(),
                change.setting());
        try {
            ApiCommandCall.run(
                            command.with(ConsoleCommand.ChangeDetector.ALWAYS),
                            fields,
                            request.caller(),
                            ConsoleCommand.Permission.CHANGE)
                    .notes()
                    .forEach(request::progress);
            // The next command may need a service that this one has reconfigured, which happens on the thread of the
            // local settings.
            node.localSettings().runAndWait(() -> {});
        } catch (ConsoleException refused) {
            String reason = Mistakes.withoutOutcome(String.valueOf(refused.getMessage()));
            throw failure(
                    refused.category(),
                    line,
                    change,
                    "\"" + command.words() + "\" failed: " + reason
                            + (reason.contains(DataLossGuard.FORCE)
                                    ? "; only that command itself has this option"
                                    : ""));
        }
        applied.putIfAbsent(change.setting(), change);
        sections.values().forEach(SectionReconciler::refresh);
    }

    ConsoleException failure(ErrorCategory category, int line, SettingChange change, String problem) {
        return new ConsoleException(
                category,
                mistakes.where(line, change.setting()) + problem + ". Settings changed so far: " + applied.size()
                        + "; applying the file again continues from here");
    }
}
