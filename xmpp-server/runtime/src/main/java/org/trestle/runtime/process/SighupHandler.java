package org.trestle.runtime.process;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.runtime.logs.Logs;

/**
 * Handles SIGHUP by reloading files that may have changed and reopening the log files. certbot, logrotate and
 * {@code systemctl reload} send this signal.
 */
public final class SighupHandler {
    private static final Logger log = LoggerFactory.getLogger(SighupHandler.class);

    private SighupHandler() {}

    /** Runs {@code task} on a JVM thread at each signal. Without a handler, the signal would terminate the process. */
    public static void install(Runnable task) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("handle")) {
                Logs.reopenFiles();
                task.run();
                return null;
            }
            return method.invoke(task, arguments);
        };
        try {
            // Reflection avoids compiler warnings about these two classes, which every Java version has (module
            // jdk.unsupported).
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handlers = Class.forName("sun.misc.SignalHandler");
            Object former = signal.getMethod("handle", signal, handlers)
                    .invoke(
                            null,
                            signal.getConstructor(String.class).newInstance("HUP"),
                            Proxy.newProxyInstance(
                                    SighupHandler.class.getClassLoader(), new Class<?>[] {handlers}, handler));
            if (handlers.getField("SIG_IGN").get(null).equals(former)) {
                log.info("SIGHUP is ignored because the parent process disabled it (nohup): certificates are "
                        + "reloaded when they change, but log files are not reopened");
            }
        } catch (ReflectiveOperationException | RuntimeException unknown) {
            log.warn("cannot handle SIGHUP; certificates are still reloaded when they change: {}", unknown.toString());
        }
    }
}
