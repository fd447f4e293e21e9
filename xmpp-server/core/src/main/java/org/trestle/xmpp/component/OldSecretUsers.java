package org.trestle.xmpp.component;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;

/**
 * The programs and connectors in the whole cluster that still depend on the old secret of a rotation.
 *
 * @param silentNodes the nodes that are down or did not answer, and may have further users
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
        return MemberQuery.servers(cluster.members())
                .withoutWaitingForDownMembers()
                .call(cluster.rpc(), SecretUse.RPC, name)
                .thenApply(replies -> {
                    List<String> silent = new ArrayList<>();
                    List<User> uses = replies.answers(missing -> silent.add(missing.name())).stream()
                            .flatMap(answer -> answer.value().stream().map(use -> new User(use, answer.name())))
                            .toList();
                    return new OldSecretUsers(old, among(uses, old.secret().fingerprint()), List.copyOf(silent));
                });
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
