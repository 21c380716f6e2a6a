import { mount } from "svelte";
import Tanks from "./tanks.svelte";
import "../style.css";

mount(Tanks, { target: document.getElementById("app") as HTMLElement });
