/** The certificates of a node and of its domains, their renewal, and the {@code pki} commands. */
@NullMarked
package org.trestle.admin.certificates;

import org.jspecify.annotations.NullMarked;
