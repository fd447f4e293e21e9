/**
 * The HTTP API for all console commands, available to administrators ({@link org.trestle.admin.web.login}). A command's
 * path is {@code /api/v2/} followed by its words, separated by slashes. Read-only commands use GET with query
 * parameters; the others use POST with a JSON object or a form. The response is the command's {@code --json} output,
 * and {@code /api/openapi.json} describes the API. This package has no code for individual commands; everything is
 * derived from {@link org.trestle.runtime.console.ConsoleCommand}.
 */
@NullMarked
package org.trestle.admin.web.api;

import org.jspecify.annotations.NullMarked;
