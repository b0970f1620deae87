/** The manual as the bundle has it in `manual.json`, and as `GET /dashboard/manual.json` returns it. */

/** The keys are the paths in Skep's repository, so that the links between the files hold. */
export interface ManualFiles {
  /** The pages in Markdown, and the examples and templates to which they refer. */
  readonly texts: Readonly<Record<string, string>>;
  /** PNG and SVG files, in base64. */
  readonly pictures: Readonly<Record<string, string>>;
}

export interface DashboardRoutes {
  "GET /dashboard": { download: true };
  "GET /dashboard/manual.json": { response: ManualFiles };
  "GET /dashboard/:id": { download: true };
}
