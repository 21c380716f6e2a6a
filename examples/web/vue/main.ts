import { createApp } from "vue";
import Tanks from "./tanks.vue";
import "../style.css";

createApp(Tanks).mount("#app");
