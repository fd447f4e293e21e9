package org.trestle.deploy.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.manual.RecordedExample;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.testing.Repository;

/**
 * Operates the released chart and image on a real Kubernetes. The steps share one installation. Two users chat through the
 * Service during all of them, and must keep their sessions and get every message once.
 */
@Tag("kubernetes")
@Timeout(1200)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class KubernetesIT {

    private static final String USERS = "system-tests/src/test/python/service_users.py";

    private final List<String> uploads = new ArrayList<>();
    private final TestResources closing = new TestResources();
    private Path folder;
    private Kubernetes kubernetes;
    private ChartInstallation chart;
    private String service;
    private Process chat;

    @BeforeAll
    @Timeout(1200)
    void install(@TempDir Path temporary) throws Exception {
        folder = temporary;
        chart = new ChartInstallation(folder, closing);
        kubernetes = chart.kubernetes();
        service = kubernetes.kubectl("get service calls -o jsonpath={.spec.clusterIP}");
        for (String user : List.of("alice", "bob")) {
            shell("echo secret | xmpp user add " + user + "@" + ProcessCluster.DOMAIN + " --password-file -");
        }
        chat = new ProcessBuilder(kubernetes.inside(
                        Programs.PYTHON,
                        USERS,
                        "chat",
                        service,
                        folder.resolve("stop").toString()))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("chat").toFile())
                .start();
        closing.add(chat::destroyForcibly);
        Await.untilTrue(Await.TIMEOUT, this::chatOutput, () -> chatOutput().contains("chatting"));
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    private String chatOutput() {
        return Kubernetes.read(folder.resolve("chat"));
    }

    private String shell(String script) {
        return kubernetes.run("kubectl", "exec", "calls-0", "--", "sh", "-c", script);
    }

    private String users(String... arguments) {
        return kubernetes.run(Stream.concat(Stream.of(Programs.PYTHON, USERS), Stream.of(arguments))
                .toArray(String[]::new));
    }

    private String memberId(String pod) {
        return kubernetes.kubectl("exec " + pod + " -- cat /var/lib/trestle/cluster/node.id");
    }

    private void awaitReplacement(String pod, String formerUid) {
        kubernetes.await(
                "get pod " + pod + " -o jsonpath={.metadata.uid},{.status.containerStatuses[0].ready}",
                "^(?!" + formerUid + ").*,true$");
        chart.awaitMembers(3);
    }

    private void assertNothingIsLost() {
        kubernetes.await("exec calls-0 -- xmpp store status", "3 of 3 copies complete");
        users(Stream.concat(Stream.of("download", service), uploads.stream()).toArray(String[]::new));
        kubernetes.await("exec calls-0 -- xmpp alarms", "no active alarms");
    }

    @Test
    @Order(0)
    void theManualShowsTheQuorum() throws IOException {
        String command = "kubectl exec calls-0 -- xmpp cluster status | grep ^Quorum";
        new RecordedExample("kubernetes-quorum", "$ " + command + "\n" + kubernetes.run("sh", "-c", command))
                .verify(Repository.file("docs/how-to/kubernetes.md"));
    }

    @Test
    @Order(1)
    void boshWorksThroughTheService() {
        users("bosh", service, "10");
    }

    @Test
    @Order(2)
    void aBackupCanBeCopiedOutOfAPod() throws Exception {
        shell("echo 'correct horse' | trestle backup snapshot /tmp/night --password-file -");
        Path copy = folder.resolve("night.bak");
        kubernetes.kubectl("cp calls-0:/tmp/night.bak " + copy);
        Path passphrase = Files.writeString(folder.resolve("passphrase"), "correct horse\n");
        Shell.run(
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                "backup",
                "check",
                copy.toString(),
                "--password-file",
                passphrase.toString());
    }

    @Test
    @Order(3)
    void scalingDownHandsOverTheFilesAndLeavesNoDeadMember() {
        chart.helm("nodes=5");
        chart.awaitMembers(5);
        // A tool that does not prune leaves this Service of an earlier chart behind. A restarted pod must stay a
        // member.
        kubernetes.kubectl("create service clusterip calls-size-3 --tcp=9");
        String member = memberId("calls-4");
        kubernetes.kubectl("delete pod calls-4");
        kubernetes.await("get pod calls-4 -o jsonpath={.status.containerStatuses[0].ready}", "^true$");
        chart.awaitMembers(5);
        assertEquals(member, memberId("calls-4"));

        // A quarter of these files have both of their copies on the pods that are about to go.
        uploads.addAll(users("upload", kubernetes.kubectl("get pod calls-4 -o jsonpath={.status.podIP}"), "24")
                .lines()
                .toList());

        chart.helm("nodes=3");
        kubernetes.await("get statefulset calls -o jsonpath={.status.replicas}", "^3$");

        assertTrue(shell("xmpp cluster status").contains("3 of 3 up"), "the members have left before their pods ended");
        assertNothingIsLost();
    }

    @Test
    @Order(4)
    void anOldVolumeJoinsAgainAndAPodThatCannotLeaveIsRemoved() {
        chart.helm("nodes=4");
        chart.awaitMembers(4);

        // The chart does not know of this change, so the pod ends without leaving, as it does on a host that fails.
        kubernetes.kubectl("scale statefulset calls --replicas=3");
        kubernetes.await("get statefulset calls -o jsonpath={.status.replicas}", "^3$");
        assertTrue(evict("calls-1").text().contains("disruption budget"));
        chart.helm("nodes=3");
        chart.awaitMembers(3);

        chart.helm("nodes=4");
        chart.awaitMembers(4);
        chart.helm("nodes=3");
        chart.awaitMembers(3);
        assertNothingIsLost();
    }

    private Shell.Result evict(String pod) {
        String eviction =
                "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"" + pod + "\"}}";
        return kubernetes.tryRun(
                "sh",
                "-c",
                "echo \"$0\" | kubectl create --raw /api/v1/namespaces/default/pods/" + pod + "/eviction -f -",
                eviction);
    }

    @Test
    @Order(5)
    void onlyOnePodIsEvictedAtATime() {
        kubernetes.await("get pdb calls -o jsonpath={.status.disruptionsAllowed}", "^1$");
        String former = chart.uid("calls-1");

        assertEquals(0, evict("calls-1").exit());
        assertTrue(evict("calls-2").text().contains("disruption budget"));

        awaitReplacement("calls-1", former);
    }

    /** This pod would create a new cluster if it did not find the existing one. */
    @Test
    @Order(6)
    void theFirstPodJoinsAgainAfterLosingItsVolume() {
        String former = chart.uid("calls-0");
        String volume = kubernetes.kubectl("get pvc data-calls-0 -o jsonpath={.spec.volumeName}");

        kubernetes.kubectl("delete pvc/data-calls-0 pod/calls-0 --wait=false");

        awaitReplacement("calls-0", former);
        assertNotEquals(volume, kubernetes.kubectl("get pvc data-calls-0 -o jsonpath={.spec.volumeName}"));
        assertNothingIsLost();
    }

    @Test
    @Order(7)
    void anUpgradeRestartsEveryPodAndAddsCallBridges() {
        String former = chart.uid("calls-0");

        chart.helm("bridge.enabled=true");

        awaitReplacement("calls-0", former);
        kubernetes.await("exec calls-0 -- trestle bridge status", "(?s)(bridge\\d.*){3}");
        assertNothingIsLost();
    }

    /** A restart by kubectl bypasses the chart's check, as a rollback and a failure during a rollout do. */
    @Test
    @Order(8)
    void aRolloutWaitsForAPodThatIsDownAndThatPodCanBeRepairedFirst() {
        chart.losePod("calls-0");
        kubernetes.await("exec calls-1 -- xmpp cluster status", "2 of 3 up");
        String second = chart.uid("calls-1");
        String third = chart.uid("calls-2");

        kubernetes.kubectl("rollout restart statefulset/calls");
        kubernetes.await("logs calls-2", "(?s)(this pod waits for its turn to stop.*){3}");
        assertEquals(third, chart.uid("calls-2"));
        kubernetes.kubectl("exec calls-1 -- xmpp cluster status --check");

        chart.helm("bridge.enabled=true", "podAnnotations.repaired=yes", "updateStrategy=OnDelete");
        kubernetes.kubectl("delete pod calls-0");
        kubernetes.kubectl("uncordon host1");
        kubernetes.await(
                "get pod calls-2 -o jsonpath={.metadata.uid},{.status.containerStatuses[*].ready}",
                "^(?!" + third + ").*,true true$");
        assertEquals("yes", kubernetes.kubectl("get pod calls-0 -o jsonpath={.metadata.annotations.repaired}"));
        assertEquals(second, chart.uid("calls-1"));

        chart.helm("bridge.enabled=true", "podAnnotations.repaired=yes");
        awaitReplacement("calls-1", second);
    }

    @Test
    @Order(9)
    void theSidecarExampleConnectsAComponent() throws Exception {
        String secret = shell("xmpp callbridge add cb1 --json").replaceAll("(?s).*\"secret\":\"([^\"]+)\".*", "$1");
        Path configuration = folder.resolve("connector.conf");
        kubernetes.kubectl("exec calls-0 -- trestle connector init cb1 --output /tmp/connector.conf");
        kubernetes.kubectl("cp calls-0:/tmp/connector.conf " + configuration);
        kubernetes.kubectl("create secret generic connector --from-file=" + configuration);
        Path manifest = Files.writeString(
                folder.resolve("sidecar.yaml"),
                Files.readString(Path.of("src/helm/examples/connector-sidecar.yaml"))
                        .replace("REGISTRY/trestle:TAG", chart.image())
                        .replace("YOUR-BRIDGE", "localhost/pause:1"));

        kubernetes.kubectl("apply -f " + manifest);
        kubernetes.await("logs deployment/cb1 -c connector", "READY connector");

        Process forward =
                new ProcessBuilder(kubernetes.inside("kubectl", "port-forward", "deployment/cb1", "5347")).start();
        closing.add(forward::destroyForcibly);
        assertNotNull(forward.inputReader().readLine());
        users("component", "127.0.0.1", "cb1", secret);
    }

    @Test
    @Order(10)
    void theUsersHaveKeptTheirSessionsAndMessages() throws Exception {
        Files.createFile(folder.resolve("stop"));

        assertEquals(0, chat.waitFor(), this::chatOutput);
        assertTrue(chatOutput().matches("(?s).*alice: \\d{3,} messages, [1-9].*"), this::chatOutput);
        System.out.println(chatOutput());
    }
}
