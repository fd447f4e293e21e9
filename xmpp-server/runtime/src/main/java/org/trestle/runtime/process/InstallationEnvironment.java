package org.trestle.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How this process was installed and started, which determines the command that starts the node again.
 *
 * @param home the directory of the distribution; null if the launcher was not used
 * @param cgroup the content of {@code /proc/self/cgroup}
 */
public record InstallationEnvironment(
        @Nullable String home, Map<String, String> environment, long pid, String cgroup, boolean isPodman) {
    private static final String PACKAGE_HOME = "/usr/lib/trestle";
    private static final Pattern SYSTEM_SERVICE =
            Pattern.compile("(?m)/(?:system|trestle)\\.slice/(?:.*/)?([^/]+)\\.service$");

    public static InstallationEnvironment current() {
        String cgroup;
        try {
            cgroup = Files.readString(Path.of("/proc/self/cgroup"));
        } catch (IOException noCgroups) {
            cgroup = "";
        }
        return new InstallationEnvironment(
                System.getProperty("trestle.home"),
                System.getenv(),
                ProcessHandle.current().pid(),
                cgroup,
                Files.exists(Path.of("/run/.containerenv")));
    }

    boolean isPackage() {
        return PACKAGE_HOME.equals(home);
    }

    /** Returns whether this process runs in the project's container image, which sets {@code TRESTLE_CONTAINER}. */
    boolean isContainer() {
        return environment.containsKey("TRESTLE_CONTAINER");
    }

    /**
     * Returns the shell command that starts this node. Kubernetes restarts nodes itself, so there the result is a
     * command that shows the state of the pod.
     */
    public String startCommand(@Nullable Path config, @Nullable Path data) {
        if (isContainer()) {
            return environment.containsKey("KUBERNETES_SERVICE_HOST")
                    ? "kubectl describe pod " + environment.getOrDefault("HOSTNAME", "<pod>")
                    : (isPodman ? "podman" : "docker") + " start <container>";
        }
        Matcher service = SYSTEM_SERVICE.matcher(cgroup);
        if (Long.toString(pid).equals(environment.get("SYSTEMD_EXEC_PID")) && service.find()) {
            return "systemctl start " + service.group(1);
        }
        return runCommand(config, data);
    }

    /** Returns the command that runs the node in the foreground, from any working directory. */
    public String runCommand(@Nullable Path config, @Nullable Path data) {
        return (home == null || isPackage() ? "trestle" : quoted(Path.of(home, "bin", "trestle"))) + " run"
                + (config == null ? "" : " --config " + quoted(config))
                + (data == null ? "" : " --node " + quoted(data));
    }

    private static String quoted(Path path) {
        String text = path.toAbsolutePath().normalize().toString();
        return text.matches("[\\w/.+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
