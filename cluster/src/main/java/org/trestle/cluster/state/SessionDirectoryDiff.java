package org.trestle.cluster.state;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory.Cause;
import org.trestle.cluster.api.ClusterSessionDirectory.Listener;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;

/**
 * Compares two versions of the session directory and reports the differences to listeners, using the same events as for
 * individually applied log entries.
 */
record SessionDirectoryDiff(
        SessionDirectoryState.Content before, SessionDirectoryState.Content after, Set<NodeId> lost) {

    /** Reports all removals and then all additions, each in log order. */
    void notifyListeners(ChangeListenerList<Listener> listeners) {
        if (listeners.isEmpty()) {
            return;
        }
        new TreeSet<>(lost).forEach(node -> listeners.notifyEach(listener -> listener.nodeLost(node)));
        bindings(listeners);
        attachments(listeners);
    }

    private void bindings(ChangeListenerList<Listener> listeners) {
        Map<List<String>, Binding> now = new HashMap<>();
        after.bindings().forEach(binding -> now.put(jid(binding), binding));
        Map<List<String>, Binding> then = new HashMap<>();
        for (Binding old : before.bindings()) {
            then.put(jid(old), old);
            Binding current = now.get(jid(old));
            if (current == null || !isSameSession(old, current)) {
                Cause cause = cause(old.node(), current);
                listeners.notifyEach(listener -> listener.unbound(old, cause));
            }
        }
        for (Binding current : after.bindings()) {
            Binding old = then.get(jid(current));
            if (old == null || !isSameSession(old, current)) {
                listeners.notifyEach(listener -> listener.bound(current));
                continue;
            }
            if (current.waiting() && (!old.waiting() || (old.recovered() && !current.recovered()))) {
                listeners.notifyEach(listener -> listener.suspended(old, current));
            } else if (!current.waiting() && (old.waiting() || !old.node().equals(current.node()))) {
                listeners.notifyEach(listener -> listener.moved(old, current));
            }
            if (!Arrays.equals(old.attributes(), current.attributes())) {
                listeners.notifyEach(listener -> listener.updated(old, current));
            }
        }
    }

    private void attachments(ChangeListenerList<Listener> listeners) {
        Set<ComponentConnectionEntry> now = Set.copyOf(after.attachments());
        Set<ComponentConnectionEntry> then = Set.copyOf(before.attachments());
        for (ComponentConnectionEntry old : before.attachments()) {
            if (!now.contains(old)) {
                listeners.notifyEach(listener -> listener.detached(old, cause(old.node(), null)));
            }
        }
        for (ComponentConnectionEntry current : after.attachments()) {
            if (!then.contains(current)) {
                listeners.notifyEach(listener -> listener.attached(current));
            }
        }
    }

    private Cause cause(NodeId node, @Nullable Binding successor) {
        if (lost.contains(node)) {
            return Cause.NODE_LOST;
        }
        return successor == null ? Cause.CLOSED : Cause.REPLACED;
    }

    private static List<String> jid(Binding binding) {
        return List.of(binding.account(), binding.resource());
    }

    /** Returns whether both bindings belong to the same session, regardless of its node. */
    private static boolean isSameSession(Binding one, Binding other) {
        return one.index() == other.index() && one.session().equals(other.session());
    }
}
