package org.trestle.cluster.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory.Cause;
import org.trestle.cluster.api.ClusterSessionDirectory.Listener;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.state.StateMachineResult.Status;

/**
 * The session directory, stored as immutable lists by account and by component. One thread writes; any thread may read.
 */
final class SessionDirectoryState {
    private static final Comparator<Binding> BOUND_FIRST = Comparator.comparingLong(Binding::index);
    private static final Comparator<ComponentConnectionEntry> ATTACHED_LAST =
            Comparator.comparingLong(ComponentConnectionEntry::index).reversed();

    /** Bindings of an account, oldest first; no empty lists. */
    private final Map<String, List<Binding>> accounts = new ConcurrentHashMap<>();

    /** Connections of a component, newest first; no empty lists. */
    private final Map<String, List<ComponentConnectionEntry>> components = new ConcurrentHashMap<>();

    /** Why the latest removed connection of each component has ended. A snapshot does not include that. */
    private final Map<String, Cause> detachments = new ConcurrentHashMap<>();

    private final ReplicatedStateMemoryBudget budget;
    private final AtomicInteger size = new AtomicInteger();
    private int connections;
    final ChangeListenerList<Listener> listeners = new ChangeListenerList<>();

    /** The whole directory in log order, as stored in a snapshot. */
    record Content(List<Binding> bindings, List<ComponentConnectionEntry> attachments) {
        static final Content NONE = new Content(List.of(), List.of());
    }

    SessionDirectoryState(ReplicatedStateMemoryBudget budget) {
        this.budget = budget;
        listeners.add(new Listener() {
            @Override
            public void detached(ComponentConnectionEntry attachment, Cause cause) {
                detachments.put(attachment.domain(), cause);
            }
        });
    }

    Map<String, Cause> disconnectedComponents() {
        return detachments.entrySet().stream()
                .filter(each -> !components.containsKey(each.getKey()))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    int size() {
        return size.get();
    }

    boolean isEmpty() {
        return accounts.isEmpty() && components.isEmpty();
    }

    List<Binding> bindings(String account) {
        return accounts.getOrDefault(account, List.of());
    }

    @Nullable
    Binding binding(String account, String resource) {
        for (Binding binding : bindings(account)) {
            if (binding.resource().equals(resource)) {
                return binding;
            }
        }
        return null;
    }

    List<ComponentConnectionEntry> attachments(String domain) {
        return components.getOrDefault(domain, List.of());
    }

    Content content() {
        return image().get();
    }

    /** Captures the current content. Sorting is deferred until the supplier is called. */
    Supplier<Content> image() {
        List<List<Binding>> bound = List.copyOf(accounts.values());
        List<List<ComponentConnectionEntry>> attached = List.copyOf(components.values());
        return () -> new Content(
                bound.stream().flatMap(List::stream).sorted(BOUND_FIRST).toList(),
                attached.stream()
                        .flatMap(List::stream)
                        .sorted(ATTACHED_LAST.reversed())
                        .toList());
    }

    StateMachineResult bind(long index, Command.Bind bind) {
        Binding old = binding(bind.account(), bind.resource());
        List<Binding> rest = bindings(bind.account());
        if (old == null && (rest.size() >= StateLimits.RESOURCES || size() >= StateLimits.BINDINGS)) {
            return new StateMachineResult(
                    Status.REJECTED, index, bind.account() + " has too many resources, or the directory is full");
        }
        Binding created =
                new Binding(bind.account(), bind.resource(), bind.node(), bind.session(), bind.attributes(), index);
        String full = budget.refusal(
                StateQuotaCategory.SESSIONS,
                StateHeapEstimator.of(created) - (old == null ? 0 : StateHeapEstimator.of(old)));
        if (full != null) {
            return new StateMachineResult(Status.FULL, index, full);
        }
        add(created);
        if (old != null) {
            listeners.notifyEach(listener -> listener.unbound(old, Cause.REPLACED));
        }
        listeners.notifyEach(listener -> listener.bound(created));
        return StateMachineResult.of(Status.APPLIED, index);
    }

    /** Returns {@link Status#CONFLICT} if the JID belongs to a session other than the one that may be replaced. */
    StateMachineResult bindFree(long index, Command.BindFree free) {
        Binding old = binding(free.bind().account(), free.bind().resource());
        return old == null || old.session().equals(free.replaceable())
                ? bind(index, free.bind())
                : new StateMachineResult(Status.CONFLICT, index, old.session());
    }

    StateMachineResult update(long index, Command.Update update) {
        Binding before = owned(update.account(), update.resource(), update.session());
        if (before == null || before.waiting() || !before.node().equals(update.node())) {
            return StateMachineResult.of(Status.NOTHING, index);
        }
        Binding after = new Binding(
                before.account(),
                before.resource(),
                before.node(),
                before.session(),
                update.attributes(),
                before.index());
        long growth = StateHeapEstimator.of(after) - StateHeapEstimator.of(before);
        String full = budget.refusal(StateQuotaCategory.SESSIONS, growth);
        if (full != null) {
            return new StateMachineResult(Status.FULL, index, full);
        }
        budget.addSessions(growth);
        replace(before, after);
        listeners.notifyEach(listener -> listener.updated(before, after));
        return StateMachineResult.of(Status.APPLIED, index);
    }

    private void replace(Binding before, Binding after) {
        List<Binding> all = new ArrayList<>(bindings(before.account()));
        all.set(all.indexOf(before), after);
        accounts.put(before.account(), List.copyOf(all));
    }

    StateMachineResult move(long index, Command.Move move) {
        Binding before = owned(move.account(), move.resource(), move.session());
        if (before == null || (!before.waiting() && before.node().equals(move.node()))) {
            return StateMachineResult.of(Status.NOTHING, index);
        }
        Binding after = before.at(move.node(), false);
        replace(before, after);
        listeners.notifyEach(listener -> listener.moved(before, after));
        return StateMachineResult.of(Status.APPLIED, index);
    }

    StateMachineResult moveFrom(long index, Command.MoveFrom from) {
        Command.Move move = from.move();
        Binding now = owned(move.account(), move.resource(), move.session());
        return now != null && now.node().equals(from.holder()) && now.waiting() == from.waiting()
                ? move(index, move)
                : StateMachineResult.of(Status.NOTHING, index);
    }

    StateMachineResult unbind(long index, Command.Unbind unbind) {
        Binding owned = owned(unbind.account(), unbind.resource(), unbind.session());
        if (owned == null) {
            return StateMachineResult.of(Status.NOTHING, index);
        }
        drop(owned);
        listeners.notifyEach(listener -> listener.unbound(owned, Cause.CLOSED));
        return StateMachineResult.of(Status.APPLIED, index);
    }

    StateMachineResult attach(long index, Command.Attach attach) {
        ComponentConnectionEntry old = connection(attach.domain(), attach.connection());
        if (old != null) {
            return StateMachineResult.of(Status.NOTHING, old.index());
        }
        if (attachments(attach.domain()).size() >= StateLimits.CONNECTIONS || connections >= StateLimits.ATTACHMENTS) {
            return new StateMachineResult(Status.REJECTED, index, attach.domain() + " has too many connections");
        }
        ComponentConnectionEntry created =
                new ComponentConnectionEntry(attach.domain(), attach.node(), attach.connection(), index);
        String full = budget.refusal(StateQuotaCategory.SESSIONS, StateHeapEstimator.of(created));
        if (full != null) {
            return new StateMachineResult(Status.FULL, index, full);
        }
        add(created);
        listeners.notifyEach(listener -> listener.attached(created));
        return StateMachineResult.of(Status.APPLIED, index);
    }

    StateMachineResult detach(long index, Command.Detach detach) {
        ComponentConnectionEntry removed = connection(detach.domain(), detach.connection());
        if (removed == null) {
            return StateMachineResult.of(Status.NOTHING, index);
        }
        Cause cause = detach.isInterrupted() ? Cause.INTERRUPTED : Cause.CLOSED;
        drop(removed, cause);
        listeners.notifyEach(listener -> listener.detached(removed, cause));
        return StateMachineResult.of(Status.APPLIED, index);
    }

    /**
     * Updates the directory when a node's epoch ends. The returned task notifies listeners.
     *
     * <p>The node's component connections are removed. Its connected sessions move to {@code standby} and await
     * resumption there, or are removed if there is no standby. Sessions that were already awaiting resumption on the
     * node have no other replica, unless they are {@linkplain Binding#recovered recovered}. They stay only if the node
     * starts a new epoch.
     */
    Runnable end(NodeId node, @Nullable NodeId standby, boolean startsNewEpoch, int level) {
        boolean keepWaiting = startsNewEpoch && level >= Cluster.LEVEL_DURABLE_STANDBY;
        boolean recovers = node.equals(standby) && level >= Cluster.LEVEL_READ_CONDITIONS;
        List<Binding> movedBindings = standby == null
                ? List.of()
                : bindings(binding -> binding.node().equals(node)
                        && (!binding.waiting() || (binding.recovered() && !node.equals(standby))));
        List<Binding> waiting = new ArrayList<>();
        if (standby != null) {
            movedBindings.forEach(before -> waiting.add(recovers ? before.afterRecovery() : before.at(standby, true)));
            for (int i = 0; i < waiting.size(); i++) {
                replace(movedBindings.get(i), waiting.get(i));
            }
        }
        List<Binding> bindings =
                bindings(binding -> binding.node().equals(node) && !(keepWaiting && binding.waiting()));
        List<ComponentConnectionEntry> attachments = components.values().stream()
                .flatMap(List::stream)
                .filter(attachment -> attachment.node().equals(node))
                .sorted(ATTACHED_LAST.reversed())
                .toList();
        bindings.forEach(this::drop);
        attachments.forEach(attachment -> drop(attachment, Cause.NODE_LOST));
        return () -> {
            listeners.notifyEach(listener -> listener.nodeLost(node));
            for (int i = 0; i < waiting.size(); i++) {
                Binding before = movedBindings.get(i);
                Binding after = waiting.get(i);
                listeners.notifyEach(listener -> listener.suspended(before, after));
            }
            bindings.forEach(binding -> listeners.notifyEach(listener -> listener.unbound(binding, Cause.NODE_LOST)));
            attachments.forEach(
                    attachment -> listeners.notifyEach(listener -> listener.detached(attachment, Cause.NODE_LOST)));
        };
    }

    /**
     * Replaces the whole session directory with {@code content}. {@code lost} contains the nodes whose epochs ended
     * between the old and the new version. The returned task notifies listeners of the differences.
     */
    Runnable replace(Content content, Set<NodeId> lost) {
        Content old = content();
        swap(accounts, group(content.bindings(), Binding::account, BOUND_FIRST));
        swap(components, group(content.attachments(), ComponentConnectionEntry::domain, ATTACHED_LAST));
        budget.addSessions(weight(content) - weight(old));
        size.set(content.bindings().size());
        connections = content.attachments().size();
        SessionDirectoryDiff differences = new SessionDirectoryDiff(old, content, lost);
        return () -> differences.notifyListeners(listeners);
    }

    private static long weight(Content content) {
        return content.bindings().stream().mapToLong(StateHeapEstimator::of).sum()
                + content.attachments().stream()
                        .mapToLong(StateHeapEstimator::of)
                        .sum();
    }

    private static <T> Map<String, List<T>> group(List<T> all, Function<T, String> key, Comparator<T> order) {
        return all.stream().sorted(order).collect(Collectors.groupingBy(key, Collectors.toUnmodifiableList()));
    }

    /**
     * Replaces the entries of {@code view} with those of {@code content} without clearing it first, so that concurrent
     * readers never miss a key that is in both maps.
     */
    private static <T> void swap(Map<String, List<T>> view, Map<String, List<T>> content) {
        view.putAll(content);
        view.keySet().retainAll(content.keySet());
    }

    List<Binding> bindings(Predicate<Binding> filter) {
        return accounts.values().stream()
                .flatMap(List::stream)
                .filter(filter)
                .sorted(BOUND_FIRST)
                .toList();
    }

    private @Nullable Binding owned(String account, String resource, String session) {
        Binding binding = binding(account, resource);
        return binding != null && binding.session().equals(session) ? binding : null;
    }

    private @Nullable ComponentConnectionEntry connection(String domain, String connection) {
        for (ComponentConnectionEntry attachment : attachments(domain)) {
            if (attachment.connection().equals(connection)) {
                return attachment;
            }
        }
        return null;
    }

    private void add(Binding created) {
        List<Binding> all = new ArrayList<>(bindings(created.account()));
        Binding replaced = binding(created.account(), created.resource());
        if (replaced != null) {
            all.remove(replaced);
            budget.addSessions(-StateHeapEstimator.of(replaced));
        }
        budget.addSessions(StateHeapEstimator.of(created));
        size.addAndGet(1 + all.size() - bindings(created.account()).size());
        all.add(created);
        all.sort(BOUND_FIRST);
        accounts.put(created.account(), List.copyOf(all));
    }

    private void add(ComponentConnectionEntry created) {
        List<ComponentConnectionEntry> all = new ArrayList<>(attachments(created.domain()));
        all.add(created);
        all.sort(ATTACHED_LAST);
        budget.addSessions(StateHeapEstimator.of(created));
        components.put(created.domain(), List.copyOf(all));
        connections++;
    }

    private void drop(Binding removed) {
        budget.addSessions(-StateHeapEstimator.of(removed));
        List<Binding> rest = bindings(removed.account()).stream()
                .filter(binding -> binding.index() != removed.index())
                .toList();
        if (rest.isEmpty()) {
            accounts.remove(removed.account());
        } else {
            accounts.put(removed.account(), rest);
        }
        size.decrementAndGet();
    }

    private void drop(ComponentConnectionEntry removed, Cause cause) {
        listeners.notifyEach(listener -> listener.detaching(removed, cause));
        budget.addSessions(-StateHeapEstimator.of(removed));
        List<ComponentConnectionEntry> rest = attachments(removed.domain()).stream()
                .filter(attachment -> attachment.index() != removed.index())
                .toList();
        if (rest.isEmpty()) {
            components.remove(removed.domain());
        } else {
            components.put(removed.domain(), rest);
        }
        connections--;
    }
}
