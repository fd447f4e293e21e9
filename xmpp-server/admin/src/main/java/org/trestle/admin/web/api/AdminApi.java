package org.trestle.admin.web.api;

import java.util.function.Function;
import org.trestle.net.http.HttpRoute;
import org.trestle.protocol.json.Json;

/**
 * An HTTP API for operators beside that of the commands. The edges do not serve it.
 *
 * @param route creates the route, given the executor of the web server's commands
 * @param openApiPaths writes the API's paths into the OpenAPI document
 */
public record AdminApi(Function<WebCommandExecutor, HttpRoute> route, Json.Members openApiPaths) {}
