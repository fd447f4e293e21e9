package org.trestle.feature.groups;

import static org.trestle.server.TestCluster.await;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.support.SerializabilityFixture;
import org.trestle.xmpp.session.Sessions;

final class GroupSerializabilityTest extends SerializabilityFixture {
    private static final List<String> ALICE = List.of("alice@trestle.test");
    private static final List<String> BOB = List.of("bob@trestle.test");

    private Group group;

    @BeforeEach
    void addAccounts() throws Exception {
        await(cluster.node(0).accounts.add(ALICE.get(0), "secret", false));
        await(cluster.node(0).accounts.add(BOB.get(0), "secret", false));
    }

    private GroupStore groups(int node) {
        return new GroupStore(cluster.node(node));
    }

    @Test
    void namesAndMembers() throws Exception {
        assertSerializable(
                () -> {
                    for (Group earlier : groups(0).list()) {
                        await(groups(0).delete(earlier));
                    }
                    group = await(groups(0).add("staff", "", false));
                    await(groups(0).addMembers(group, ALICE));
                },
                () -> groups(0).list().stream()
                        .map(each -> each.name()
                                + each.description()
                                + groups(0).members(each)
                                + each.equals(groups(0).find(each.name())))
                        .toList(),
                onStore("add a group", node -> groups(node).add("Team", "", false)),
                onStore("rename", node -> groups(node).change(group, "team", null, null)),
                onStore("describe", node -> groups(node).change(group, null, "text", null)),
                onStore("delete", node -> groups(node).delete(group)),
                onStore("add bob", node -> groups(node).addMembers(group, BOB)),
                onStore("remove alice", node -> groups(node).removeMembers(group, ALICE)),
                onStore("dismiss both", node -> groups(node).removeFromAllGroups(List.of(ALICE.get(0), BOB.get(0)))));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theLastPlace() throws Exception {
        group = await(groups(0).add("staff", "", false));
        Tables tables = cluster.node(0).tables;
        byte[] credentials = tables.get(Sessions.ACCOUNTS, ALICE.get(0)).value();
        for (int i = 1; i < Group.MAX_MEMBERS; i++) {
            Change.Builder creation = Change.of().put(Sessions.ACCOUNTS, i + "@trestle.test", credentials);
            GroupStore.addFirstMemberships(creation, i + "@trestle.test", List.of(group.id()));
            await(tables.commit(creation.build()));
        }
        assertSerializable(
                () -> await(groups(0).removeMembers(group, List.of(ALICE.get(0), BOB.get(0)))),
                () -> groups(0).members(group).size(),
                onStore("add alice", node -> groups(node).addMembers(group, ALICE)),
                onStore("add bob", node -> groups(node).addMembers(group, BOB)));
    }
}
