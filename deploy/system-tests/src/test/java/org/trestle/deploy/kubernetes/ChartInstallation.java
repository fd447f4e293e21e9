package org.trestle.deploy.kubernetes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** The released chart and image, installed as "calls" with three pods in a {@link Kubernetes} of their own. */
public final class ChartInstallation {
    private final Path folder;
    private final Kubernetes kubernetes;
    private final String chart;
    private final String image;

    public ChartInstallation(Path folder, TestResources closing) throws IOException {
        Programs.need("kube-apiserver", "kubelet", "kubectl", "helm", "etcd", "coredns", "containerd", "runc", "nft");
        assumeTrue("root".equals(System.getProperty("user.name")), "skipped: Kubernetes needs root");
        Path layout = Path.of("target/image");
        assumeTrue(Files.exists(layout), "skipped: there is no image (mvn -Prelease)");
        String version =
                Files.readString(layout.resolve("index.json")).replaceAll("(?s).*ref.name\":\"([^\"]+)\".*", "$1");
        chart = "target/trestle-chart-" + version + ".tar.gz";
        image = "localhost/trestle:" + version;
        this.folder = folder;
        kubernetes = closing.add(new Kubernetes(Files.createDirectory(folder.resolve("state")), layout));
        Files.writeString(
                folder.resolve("values.yaml"), """
    domain: %s
    image: %s
    cpu: 100m
    memory: 512Mi
    javaOptions: %s
    # A user ID that the image does not know, as OpenShift assigns it.
    podSecurityContext: {runAsUser: 1000680000, fsGroup: 1000680000}
    # All pods share the cores of one host, which can pause them for seconds.
    configuration: "trestle.cluster { election = 2 s, lease = 10 s, submit = 30 s }"
    """.formatted(ProcessCluster.DOMAIN, image, NodeProcess.CHEAP_JAVA));

        helm();
        awaitMembers(3);
    }

    public Kubernetes kubernetes() {
        return kubernetes;
    }

    String image() {
        return image;
    }

    void helm(String... values) {
        kubernetes.run(helmCommand(values));
    }

    public Shell.Result tryHelm(String... values) {
        return kubernetes.tryRun(helmCommand(values));
    }

    /** Installs or upgrades the chart. After "kubectl scale", Helm changes the replicas only if it may force that. */
    private String[] helmCommand(String... values) {
        List<String> command = new ArrayList<>(List.of(
                "helm",
                "upgrade",
                "--install",
                "calls",
                chart,
                "--force-conflicts",
                "--values",
                folder.resolve("values.yaml").toString()));
        Stream.of(values).forEach(value -> command.add("--set=" + value));
        return command.toArray(String[]::new);
    }

    /** Kills a pod without a drain. Its replacement finds no host until "kubectl uncordon host1". */
    public void losePod(String pod) {
        kubernetes.kubectl("cordon host1");
        kubernetes.kubectl("delete pod " + pod + " --grace-period=1");
    }

    /** Waits until exactly this many pods exist, are ready and up to date, and are all the members. */
    public void awaitMembers(int count) {
        kubernetes.await(
                "get statefulset calls -o jsonpath={.metadata.generation},{.status.observedGeneration},{.status.replicas},{.status.readyReplicas},{.status.updatedReplicas}",
                "^(\\d+),\\1(," + count + "){3}$");
        kubernetes.await("exec calls-0 -- xmpp cluster status", count + " of " + count + " up");
    }

    public String uid(String pod) {
        return kubernetes.kubectl("get pod " + pod + " -o jsonpath={.metadata.uid}");
    }
}
