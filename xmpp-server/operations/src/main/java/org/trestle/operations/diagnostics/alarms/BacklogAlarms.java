package org.trestle.operations.diagnostics.alarms;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.server.RecipientBacklog;

/**
 * Raises an alarm for each recipient with a lasting backlog on this node. Ordinary clients raise none, and other servers only with a
 * large backlog, because every alarm notifies the operator. Thread-safe.
 */
public final class BacklogAlarms implements AlarmTracker.Source {
    public static final String RECIPIENT_BACKLOG = "xmppRecipientBacklog";

    static final int MAX_SERVER_ALARMS = 5;

    private final Supplier<Collection<RecipientBacklog>> local;
    private final Supplier<CompletionStage<Map<String, RecipientBacklog>>> otherNodes;
    private final AtomicBoolean isQuerying = new AtomicBoolean();
    private volatile Map<String, RecipientBacklog> ofOtherNodes = Map.of();

    /** @param otherNodes asks the other nodes what they hold for services, so that an alarm has the size of the whole backlog */
    public BacklogAlarms(
            Supplier<Collection<RecipientBacklog>> local,
            Supplier<CompletionStage<Map<String, RecipientBacklog>>> otherNodes) {
        this.local = local;
        this.otherNodes = otherNodes;
    }

    @Override
    public List<Alarm> now() {
        List<RecipientBacklog> lasting =
                local.get().stream().filter(RecipientBacklog::isLasting).toList();
        List<RecipientBacklog> services =
                lasting.stream().filter(each -> each.kind().isService()).toList();
        if (services.isEmpty()) {
            ofOtherNodes = Map.of();
        } else if (isQuerying.compareAndSet(false, true)) {
            otherNodes.get().whenComplete((found, failure) -> {
                ofOtherNodes = failure == null ? found : Map.of();
                isQuerying.set(false);
            });
        }
        Stream<RecipientBacklog> servers = lasting.stream()
                .filter(each -> each.kind() == RecipientBacklog.Kind.SERVER && each.isLarge())
                .sorted(Comparator.comparingLong(each -> -each.total().bytes()))
                .limit(MAX_SERVER_ALARMS);
        return Stream.concat(services.stream().map(this::withOtherNodes), servers)
                .map(each -> new Alarm(
                        RECIPIENT_BACKLOG,
                        each.address(),
                        "error",
                        each.name() + " has a lasting backlog: " + each.total().describe(),
                        each.remedy()))
                .toList();
    }

    private RecipientBacklog withOtherNodes(RecipientBacklog own) {
        RecipientBacklog others = ofOtherNodes.get(own.address());
        return others == null ? own : own.plus(others);
    }
}
