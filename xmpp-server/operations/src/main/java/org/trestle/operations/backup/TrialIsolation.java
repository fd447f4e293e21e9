package org.trestle.operations.backup;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.io.OutboundGate;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;

/**
 * Closes the {@link OutboundGate} while this node belongs to the trial of a restore. The replicated state says so, and a file
 * repeats it for the time in which a node has not loaded that state. Thread-safe.
 */
public final class TrialIsolation implements Closeable {
    static final String TRIAL_RESTORE = "trialRestore";

    private static final String FILE = "trial-restore";

    private final Cluster cluster;
    private final RestoreProgressStore progress;
    private final Path file;
    private final BackgroundTaskHealth health;

    /** An update that does not fit is covered by the one that waits. */
    private final ExecutorService worker = BoundedExecutors.create("trial-restore", 1, 1);

    private final List<ListenerRegistration> subscriptions;
    private final Closeable gate;
    private volatile boolean hasFile;

    /** Must precede the start of everything that opens connections. */
    public TrialIsolation(Cluster cluster, Path data, MeterRegistry registry) {
        this.cluster = cluster;
        this.progress = new RestoreProgressStore(cluster.tables());
        this.file = data.resolve(FILE);
        this.health = new BackgroundTaskHealth("trial-restore", registry);
        this.hasFile = Files.exists(file);
        this.gate = OutboundGate.closeWhile(() -> hasFile || progress.isTrial());
        this.subscriptions =
                List.of(progress.onTrialChanged(this::requestUpdate), cluster.onServing(serving -> requestUpdate()));
    }

    static List<Alarm> alarms(Tables tables) {
        return new RestoreProgressStore(tables).isTrial()
                ? List.of(new Alarm(
                        TRIAL_RESTORE,
                        "",
                        "error",
                        OutboundGate.REFUSAL,
                        "stop its nodes when the trial is over; to restore for real, run \"trestle data set-aside\" on each, and"
                                + " restore the backup without " + RestoreProcedure.TRIAL))
                : List.of();
    }

    private void requestUpdate() {
        try {
            worker.execute(this::updateFile);
        } catch (RejectedExecutionException waitingOrStopped) {
            return;
        }
    }

    /** Only a node that serves knows that its cluster is no trial, for example because it has joined another one. */
    private void updateFile() {
        try {
            boolean wasServing = cluster.serving();
            if (progress.isTrial()) {
                if (!hasFile) {
                    DurableFiles.write(file, new byte[0]);
                    hasFile = true;
                }
            } else if (hasFile && wasServing && cluster.serving()) {
                Files.deleteIfExists(file);
                hasFile = false;
            }
            health.succeeded();
        } catch (IOException unwritable) {
            health.failed(unwritable);
        }
    }

    @Override
    public void close() throws IOException {
        subscriptions.forEach(ListenerRegistration::close);
        worker.shutdown();
        gate.close();
    }
}
