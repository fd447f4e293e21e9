/** Serves the web pages in {@code resources/web} from memory. */
@NullMarked
package org.trestle.admin.web.pages;

import org.jspecify.annotations.NullMarked;
