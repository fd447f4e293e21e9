/** Parsing of form and JSON request bodies, and building of JSON responses, for the HTTP APIs. */
@NullMarked
package org.trestle.admin.web.body;

import org.jspecify.annotations.NullMarked;
