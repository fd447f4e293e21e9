package org.trestle.xmpp.component;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberView;

/**
 * The programs and connectors in the whole cluster that still depend on the old secret of a rotation.
 *
 * @param silentNodes the nodes that did not answer, and may have further users
 */
public record OldSecretUsers(ComponentSecrets.Old old, List<User> users, List<String> silentNodes) {

    public record User(SecretUse use, String node) {
        public String text() {
            return (use.instance().isEmpty() ? "a program" : "the connector " + use.instance()) + " at " + use.host()
                    + (use.isConnected() ? ", connected to " + node : ", a standby or gone for less than a minute");
        }
    }

    /** Asks the nodes. The stage never fails. */
    public static CompletionStage<OldSecretUsers> query(Cluster cluster, String name, ComponentSecrets.Old old) {
        Set<String> silent = new ConcurrentSkipListSet<>();
        CompletionStage<List<User>> all = CompletableFuture.completedFuture(List.of());
        for (MemberView.Member peer : cluster.members().servers()) {
            if (peer.up()) {
                CompletionStage<List<User>> ofPeer = cluster.rpc()
                        .call(peer.id(), SecretUse.SUBJECT, name.getBytes(UTF_8))
                        .thenApply(reply -> SecretUse.decode(reply).stream()
                                .map(use -> new User(use, peer.name()))
                                .toList())
                        .exceptionally(failed -> {
                            silent.add(peer.name());
                            return List.of();
                        });
                all = all.thenCombine(
                        ofPeer,
                        (some, more) ->
                                Stream.concat(some.stream(), more.stream()).toList());
            }
        }
        return all.thenApply(
                uses -> new OldSecretUsers(old, among(uses, old.secret().fingerprint()), List.copyOf(silent)));
    }

    /** Lists each peer once. A peer without a connection no longer counts when it has come back with the new secret. */
    private static List<User> among(List<User> all, String fingerprint) {
        Map<Boolean, List<User>> byIsOld = all.stream()
                .sorted(Comparator.comparing(each -> !each.use.isConnected()))
                .collect(
                        Collectors.partitioningBy(each -> each.use.fingerprint().equals(fingerprint)));
        List<User> users = new ArrayList<>();
        for (User user : byIsOld.getOrDefault(true, List.of())) {
            Predicate<User> isSamePeer = other -> other.use.isSamePeer(user.use);
            if (users.stream().noneMatch(isSamePeer)
                    && (user.use.isConnected()
                            || byIsOld.getOrDefault(false, List.of()).stream().noneMatch(isSamePeer))) {
                users.add(user);
            }
        }
        return users;
    }
}
