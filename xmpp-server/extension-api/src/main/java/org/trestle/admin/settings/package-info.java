/** The cluster-wide settings, and the options with which commands name a bucket. */
@NullMarked
package org.trestle.admin.settings;

import org.jspecify.annotations.NullMarked;
