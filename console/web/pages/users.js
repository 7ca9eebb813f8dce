import { change, confirmDialog, field, formDialog, input, invalid } from "../lib/dialog.js";
import { h } from "../lib/dom.js";
import { filterBox, pagedList, table, toolbar } from "../lib/table.js";
import { href } from "../lib/view.js";
import { badge, button, emptyState, link, pageHeader, rowButton } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @typedef {{name: string, credentials: {mechanism: number}[]}} User */

const MECHANISMS = ["unknown", "SCRAM-SHA-256", "SCRAM-SHA-512"];

/**
 * @param {string | null} existing null: adds a user
 * @param {() => void} done
 */
function passwordDialog(existing, done) {
  const name = input({ required: true, value: existing ?? "" });
  const [password, repeated] = [0, 1].map(() =>
    input({ required: true, type: "password", autocomplete: "new-password" }),
  );
  formDialog({
    title: existing === null ? "Add user" : `Change the password of ${existing}`,
    submit: existing === null ? "Add" : "Change",
    content: [
      existing === null && field("User name", name),
      field("Password", password),
      field("Repeat the password", repeated),
    ],
    async run() {
      if (password.value !== repeated.value) throw invalid("the passwords differ");
      const options = { name: existing ?? name.value, "--password": password.value };
      await change(
        existing === null ? "user add" : "user passwd",
        options,
        `Saved user ${options.name}`,
      );
      done();
    },
  });
}

/** @param {import("../lib/view.js").View} view */
export function usersPage(view) {
  /** @param {string} name */
  const remove = (name) =>
    confirmDialog({
      title: "Delete user",
      text: `${name} can no longer log in. The user's ACLs and open Kafka connections remain.`,
      submit: "Delete user",
      async run() {
        await change("user delete", { name }, `Deleted user ${name}`);
        list.refresh();
      },
    });
  /** @param {User} user */
  const actions = ({ name }) => [
    rowButton("Change password", `of ${name}`, () => passwordDialog(name, list.refresh)),
    rowButton("Delete", name, () => remove(name)),
  ];
  /** @type {import("../lib/view.js").Live} */
  const list = pagedList(view, {
    call: "users",
    table: (/** @type {Page<User>} */ { rows }) =>
      table(rows, [
        ["User", ({ name }) => name, "name"],
        [
          "Credentials",
          ({ credentials }) =>
            h(
              "span",
              { class: "spaced tight" },
              credentials.map(({ mechanism }) => badge(MECHANISMS[mechanism])),
            ),
        ],
        [
          "Permissions",
          ({ name }) => link(href(["acls"], { filter: `User:${name}` }), "Show ACLs"),
        ],
        view.canWrite && ["", actions, "row-actions"],
      ]),
    empty: () => emptyState("No users", "Users log in to SASL listeners with a password."),
  });
  return [
    pageHeader("Users", {
      actions:
        view.canWrite && button("Add user", () => passwordDialog(null, list.refresh), "primary"),
    }),
    toolbar(filterBox(view, "Filter users", list.refresh)),
    list.node,
  ];
}
